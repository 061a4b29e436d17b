package docs

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/pagetest"
)

// TestEveryRecipeIsVerified fails unless the page compares each of its views with a query. TestExamples runs these
// commands, and fails if one finds a difference.
func TestEveryRecipeIsVerified(t *testing.T) {
	page, err := pagetest.Read("guides/recipes.md")
	if err != nil {
		t.Fatal(err)
	}
	last := page.Blocks[len(page.Blocks)-1]
	if last.Exit != 0 || last.Retry {
		t.Errorf("line %d: the comparisons must succeed at once", last.Line)
	}
	has := func(title string) bool {
		return slices.ContainsFunc(page.Blocks, func(b pagetest.Block) bool { return b.Title == title })
	}
	for _, b := range page.Blocks {
		if b.Language == "console" || b.Title == "lanternist.yaml" {
			continue
		}
		_, file, _ := strings.Cut(b.Title, "/")
		name, _, _ := strings.Cut(file, ".")
		command := "$ lanternist verify " + name + " --query sql/" + name + ".sql\n"
		switch {
		case !has("sql/"+name+".sql") || !has("views/"+name+".yaml"):
			t.Errorf("line %d: a recipe needs the files sql/NAME.sql and views/NAME.yaml", b.Line)
		case !strings.Contains(last.Text, command):
			t.Errorf("line %d: the last block lacks %s", b.Line, command)
		}
	}
}
