// Package docs only has tests of the pages beside it.
package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	fence   = regexp.MustCompile("(?ms)^```.*?^```$")
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	dropped = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// TestLinks finds links to files and headings that do not exist.
func TestLinks(t *testing.T) {
	others := []string{"../README.md", "../ARCHITECTURE.md", "../DECISIONS.md", "../CHANGELOG.md", "../CONTRIBUTING.md"}
	for _, page := range append(manualPages(t), others...) {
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

// TestEveryPageIsListed finds pages that docs/index.md does not link to.
func TestEveryPageIsListed(t *testing.T) {
	index := prose(t, "index.md")
	for _, page := range manualPages(t) {
		if page != "index.md" && !strings.Contains(index, "]("+page+")") {
			t.Errorf("docs/index.md does not list %s", page)
		}
	}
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
