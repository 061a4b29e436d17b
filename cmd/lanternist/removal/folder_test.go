package removal

import (
	"os"
	"path/filepath"
	"testing"
)

func TestRemoveFolderKeepsOnlyForeignFiles(t *testing.T) {
	for name, stays := range map[string]bool{"000004.sst": false, "erased.json": false, "notes.json": true} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		err := removeFolder(dir)
		if _, missing := os.Stat(dir); (err != nil) != stays || (missing == nil) != stays {
			t.Errorf("a folder with %s: error %v; afterwards %v", name, err, missing)
		}
	}
}
