package process_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/lanternist/lanternist/internal/process/processfile"
)

// TestExamplesInDocs parses the definitions in the manual, and runs its tests.
func TestExamplesInDocs(t *testing.T) {
	dir, page := t.TempDir(), readFile(t, "../../docs/processes.md")
	for _, m := range regexp.MustCompile("(?s)```yaml\n(process: (\\w+)\n.*?)```").FindAllStringSubmatch(page, -1) {
		if warnings := parsed(t, m[1]).Warnings(); warnings != nil {
			t.Errorf("%s: %v", m[2], warnings)
		}
		if err := os.WriteFile(filepath.Join(dir, m[2]+".yaml"), []byte(m[1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	files := regexp.MustCompile("(?s)```yaml\n(file: .*?)```").FindAllStringSubmatch(page, -1)
	if len(files) == 0 {
		t.Fatal("the page has no tests")
	}
	for _, m := range files {
		tests, err := processfile.ParseTests(filepath.Join(dir, "t.yaml"), []byte(m[1]))
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range tests {
			if trial, err := test.Run(); err != nil {
				t.Errorf("%s: %v\n%s", test.Name, err, story(trial))
			}
		}
	}
}
