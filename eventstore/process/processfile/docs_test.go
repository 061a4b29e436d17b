package processfile

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const docs = "../../../docs/"

func readPage(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestKeysInDocs finds keys that have no row in the reference of definitions.
func TestKeysInDocs(t *testing.T) {
	var described string
	for _, cell := range regexp.MustCompile(`(?m)^\| [^|]+`).FindAllString(readPage(t, docs+"processes/definitions.md"), -1) {
		described += cell
	}
	for _, key := range slices.Concat(processKeys, allStepKeys, reactionKeys) {
		if !strings.Contains(described, "`"+key+"`") {
			t.Errorf("docs/processes/definitions.md does not describe %s", key)
		}
	}
}

// TestDefinitionsInDocs requires that the definitions in the manual cause no warnings. Package docs runs their tests.
func TestDefinitionsInDocs(t *testing.T) {
	pages, err := filepath.Glob(docs + "processes/*.md")
	if err != nil {
		t.Fatal(err)
	}
	definition, found := regexp.MustCompile("(?s)```yaml[^\n]*\n((?:#[^\n]*\n)*process: .*?)```"), 0
	for _, page := range append(pages, docs+"guides/saga.md") {
		for _, m := range definition.FindAllStringSubmatch(readPage(t, page), -1) {
			found++
			all, err := Parse(page, []byte(m[1]))
			if err != nil {
				t.Fatal(err)
			}
			if warnings := all[0].Warnings(); warnings != nil {
				t.Errorf("%s: %s: %v", page, all[0].Name, warnings)
			}
		}
	}
	if found == 0 {
		t.Error("no definition was found")
	}
}
