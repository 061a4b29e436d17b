// Package filescan searches the files of a store that may be running.
package filescan

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// attempts limits how often Find begins again.
const attempts = 100

// Find returns the files under a folder whose content matches. If a file is deleted during the search, Find begins
// again, because the content may have moved to a new file.
func Find(t testing.TB, dir string, matches func(content []byte) bool) (found []string) {
	t.Helper()
	var err error
	for range attempts {
		found = nil
		err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			content, err := os.ReadFile(path)
			if err == nil && matches(content) {
				found = append(found, path)
			}
			return err
		})
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return found
}
