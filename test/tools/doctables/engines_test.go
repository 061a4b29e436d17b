package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEngineTableHasOnlyDifferences(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "page.md")
	files := map[string]string{"page.md": "text\n" + begin("engines") + "old\n" + end + "more\n"}
	row := `| a\|b |`
	for _, engine := range engines {
		files[engine.name+".json"] = `[["same","yes"],["a|b","` + engine.name + `"]]`
		row += " " + engine.name + " |"
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := update("engines", dir, file); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(file)
	if err != nil || !strings.HasPrefix(string(got), "text\n"+begin("engines")+"| | Postgres | ") ||
		!strings.HasSuffix(string(got), "---|\n"+row+"\n"+end+"more\n") {
		t.Errorf("%v\n%s", err, got)
	}
}
