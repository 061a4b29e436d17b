package testplan

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// generated has the names of folders that tools write to.
var generated = []string{"build", "dist", "node_modules", "__pycache__"}

// DependsOn adds the files below a folder to the key of Go's test cache. A test calls it if only a child process reads
// them, because Go records only what the test's own process opens.
func DependsOn(t testing.TB, dir string) {
	t.Helper()
	// For each folder that is read, the key has the names, sizes and times of its files.
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && path != dir && entry.IsDir() &&
			(strings.HasPrefix(entry.Name(), ".") || slices.Contains(generated, entry.Name())) {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
