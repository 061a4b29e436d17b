package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/pagetest"
)

var (
	corePage = regexp.MustCompile(`(?m)^\d+\. \[([^]]+)\]\(([^)]+)\)`)
	footer   = regexp.MustCompile(`(?ms)^(## Next$|Next: \[).*`)
	yamlKey  = regexp.MustCompile(`\w+:`)
)

// TestFooters checks that each page of the core path leads to the next one, and that no other page has a footer.
func TestFooters(t *testing.T) {
	want := map[string]string{}
	core := corePage.FindAllStringSubmatch(prose(t, "index.md"), -1)
	for i := 1; i < len(core); i++ {
		page, title := core[i-1][2], core[i][1]
		next, err := filepath.Rel(filepath.Dir(page), core[i][2])
		if err != nil {
			t.Fatal(err)
		}
		want[page] = "Next: [" + title + "](" + next + ")\n"
	}
	for _, page := range manualPages(t) {
		if got := footer.FindString(prose(t, page)); got != want[page] {
			t.Errorf("%s has the footer %q, want %q", page, got, want[page])
		}
	}
}

// TestSetupIsFolded finds reference pages that show their setup before their subject.
func TestSetupIsFolded(t *testing.T) {
	for _, page := range manualPages(t) {
		folder := filepath.Dir(page)
		teachesSetup := folder == "start" || folder == "guides" || page == "operation/running.md"
		if teachesSetup {
			continue
		}
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range visibleSetup(t, page, string(text)) {
			t.Errorf("%s:%d: this block is setup; put it between <details> and </details>", page, line)
		}
	}
}

func TestVisibleSetupIsFound(t *testing.T) {
	const (
		ordinary = "```yaml title=\"lanternist.yaml\"\nviews: [a.yaml]\n```\n"
		subject  = "```yaml title=\"lanternist.yaml\"\narchive: {}\n```\n"
		start    = "```console background=daemon\n$ lanternist run\nlistening\n```\n"
	)
	fold := func(text string) string { return "<details>\n" + text + "</details>\n" }
	for text, want := range map[string][]int{
		ordinary + start:             {1, 4},
		fold(ordinary) + start:       {6},
		subject + fold(start):        nil,
		fold(ordinary+start) + start: nil,
	} {
		if got := visibleSetup(t, "a.md", text); !slices.Equal(got, want) {
			t.Errorf("got the lines %v, want %v in:\n%s", got, want, text)
		}
	}
}

// visibleSetup returns the lines of the setup blocks outside <details>. Setup is the first start of the daemon, and an
// ordinary configuration before it.
func visibleSetup(t *testing.T, path, text string) (lines []int) {
	t.Helper()
	page, err := pagetest.Parse(path, text)
	if err != nil {
		t.Fatal(err)
	}
	start := slices.IndexFunc(page.Blocks, func(b pagetest.Block) bool {
		return strings.Contains(b.Text, "$ lanternist run")
	})
	for i, b := range page.Blocks[:start+1] {
		before := strings.Join(strings.Split(text, "\n")[:b.Line], "\n")
		folded := strings.Count(before, "<details>") > strings.Count(before, "</details>")
		if !folded && (i == start || isOrdinaryConfig(b)) {
			lines = append(lines, b.Line)
		}
	}
	return lines
}

// isOrdinaryConfig reports whether the block is a configuration with only the settings that every example needs.
func isOrdinaryConfig(b pagetest.Block) bool {
	return b.Title == "lanternist.yaml" && !slices.ContainsFunc(yamlKey.FindAllString(b.Text, -1), func(key string) bool {
		return !slices.Contains([]string{"source:", "url:", "tables:", "postgres:", "views:"}, key)
	})
}
