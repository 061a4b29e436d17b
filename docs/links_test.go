package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	fence   = regexp.MustCompile("(?ms)^```.*?^```$")
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	dropped = regexp.MustCompile(`[^\p{L}\p{N} _-]`)

	listedPage = regexp.MustCompile(`(?m)^ *(?:-|\d+\.) \[[^]]+\]\(([^)]+)\)`)
)

// TestLinks finds links to files and headings that do not exist.
func TestLinks(t *testing.T) {
	others := []string{"../ARCHITECTURE.md", "../DECISIONS.md", "../CHANGELOG.md", "../CONTRIBUTING.md", "../RECIPES.md"}
	for _, page := range slices.Concat(manualPages(t), others, filesNamed(t, "README.md"), filesNamed(t, "DESIGN.md")) {
		for _, m := range link.FindAllStringSubmatch(prose(t, page), -1) {
			target, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(target, "://") {
				continue
			}
			file := page
			if target != "" {
				file = filepath.Join(filepath.Dir(page), target)
			}
			if _, err := os.Stat(file); err != nil {
				t.Errorf("%s: the link %s leads to a file that does not exist", page, m[1])
			} else if anchor != "" && !anchors(t, file)[anchor] {
				t.Errorf("%s: the link %s leads to a heading that does not exist", page, m[1])
			}
		}
	}
}

// TestEveryPageIsListed finds pages that the lists of docs/index.md, and so the site's sidebar, lack or repeat.
func TestEveryPageIsListed(t *testing.T) {
	listed := map[string]int{"index.md": 1}
	for _, m := range listedPage.FindAllStringSubmatch(prose(t, "index.md"), -1) {
		listed[m[1]]++
	}
	for _, page := range manualPages(t) {
		if listed[page] != 1 {
			t.Errorf("docs/index.md lists %s %d times, want once", page, listed[page])
		}
	}
}

// filesNamed returns the repository's files of that name. It leaves out what was built or installed.
func filesNamed(t *testing.T, name string) (files []string) {
	t.Helper()
	foreign := regexp.MustCompile(`^(\.\w.*|build|dist|node_modules|venv)$`)
	err := filepath.WalkDir("..", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && foreign.MatchString(entry.Name()):
			return fs.SkipDir
		case entry.Name() == name:
			files = append(files, path)
		}
		return nil
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d files named %s: %v", len(files), name, err)
	}
	return files
}

// manualPages returns the pages below docs, with the guides.
func manualPages(t *testing.T) (pages []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".md" {
			pages = append(pages, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// prose returns the text of a page without its code blocks.
func prose(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return fence.ReplaceAllString(string(text), "")
}

// anchors returns the anchors that GitHub gives the headings of a page.
func anchors(t *testing.T, page string) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(prose(t, page), -1) {
		found[strings.ReplaceAll(dropped.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")] = true
	}
	return found
}
