package route

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestScopesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/routes.md")
	must(t, err)
	_, section, _ := strings.Cut(string(page), "\n| Needs | Routes |\n|---|---|\n")
	section, _, _ = strings.Cut(section, "\n\n")
	words := strings.NewReplacer("`", "", "VIEW", "{view}", "CONSUMER", "{consumer}", "NAME", "{queue}", "CATEGORY", "{category}", "any credential", needsCredential)
	documented := map[string][]string{}
	for line := range strings.Lines(section) {
		cells := strings.Split(line, "|")
		documented[words.Replace(strings.TrimSpace(cells[1]))] = strings.Split(strings.ReplaceAll(strings.TrimSpace(cells[2]), "`", ""), "<br>")
	}
	for text, patterns := range routeNeeds {
		if got := slices.Sorted(slices.Values(documented[text])); !slices.Equal(got, slices.Sorted(slices.Values(patterns))) {
			t.Errorf("docs/reference/routes.md has %q for %q, want %q", got, text, patterns)
		}
		delete(documented, text)
	}
	if len(documented) > 0 {
		t.Errorf("docs/reference/routes.md has more: %q", documented)
	}
}
