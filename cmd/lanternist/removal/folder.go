package removal

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// ownFile matches the names that Lanternist's stores give to files and folders: segments of the journal, files of
// Pebble, keys, and the last erasure of a node.
var ownFile = regexp.MustCompile(`^(\d+-[0-9a-f]+\.wal|wal-meta\.db|large|\d+\.(sst|log|blob|dbtmp)|(MANIFEST|OPTIONS)-\d+|CURRENT(\.\d+\.dbtmp)?|` +
	`marker\..+|temporary\..+|LOCK|loading|store|keys-\d+|erased\.json)(\.tmp|\.new)?$`)

// lookFolder adds a store's folder to the removals if it exists.
func (r *Remover) lookFolder(dir, what string) {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return
	}
	r.remove("Disk", dir+", "+what, func(context.Context) error { return removeFolder(dir) })
}

// removeFolder removes a store's folder. The configuration may name a folder that also has other files. They stay, and
// the folder with them.
func removeFolder(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var others []string
	for _, e := range entries {
		if !ownFile.MatchString(e.Name()) {
			others = append(others, e.Name())
			continue
		}
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	if len(others) > 0 {
		return fmt.Errorf("it has files that Lanternist did not write: %s; look at them, and remove the folder by hand", strings.Join(others[:min(len(others), othersShown)], ", "))
	}
	return os.Remove(dir)
}

// lookFolders finds folders that Lanternist created beside the configured ones. Their names show that they are its own.
func (r *Remover) lookFolders(pattern, what string) {
	dirs, err := filepath.Glob(pattern)
	if err != nil {
		r.unreachable(pattern, err)
	}
	for _, dir := range dirs {
		r.remove("Disk", dir+", "+what, func(context.Context) error { return os.RemoveAll(dir) })
	}
}
