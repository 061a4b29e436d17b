package filescan

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestFindFollowsMovedContent(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	for name, content := range map[string]string{"a": "other", "b": "secret"} {
		if err := os.WriteFile(path(name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	moved := false
	found := Find(t, dir, func(content []byte) bool {
		if !moved {
			if err := os.Rename(path("b"), path("c")); err != nil {
				t.Fatal(err)
			}
		}
		moved = true
		return string(content) == "secret"
	})
	if !slices.Equal(found, []string{path("c")}) {
		t.Errorf("found %v, want c", found)
	}
}
