package harness

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/internal/base/edition"
)

// Config returns a lanternist.yaml with the edition of init, unless the text names one. Lines keep their numbers.
func Config(text string) (string, error) {
	return Add(text, Setting{edition.Key, strconv.Itoa(edition.Of2027)})
}

// MustConfig is Config for a test.
func MustConfig(t testing.TB, text string) string {
	t.Helper()
	text, err := Config(text)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Complete applies Config to the lanternist.yaml of a folder.
func Complete(t testing.TB, dir string) {
	t.Helper()
	file := filepath.Join(dir, "lanternist.yaml")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(MustConfig(t, string(text))), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
