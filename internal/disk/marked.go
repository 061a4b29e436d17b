package disk

import (
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// marker begins the name of the file that names the current manifest of a Pebble database. It is created before the
// first log and the first table.
const marker = "marker.manifest."

// Marked returns an error if a folder has logs or tables of a Pebble database but not its marker. The error is
// fs.ErrNotExist. Pebble would open such a folder as a new database and remove the existing files.
func Marked(files vfs.FS, dir string) error {
	names, err := files.List(dir)
	if err != nil {
		return err
	}
	found := ""
	for _, name := range names {
		if strings.HasPrefix(name, marker) {
			return nil
		}
		if ext := path.Ext(name); ext == ".log" || ext == ".sst" {
			found = name
		}
	}
	if found != "" {
		return fmt.Errorf("%s has %s, and no file %s*, which says what belongs together: %w", dir, found, marker, fs.ErrNotExist)
	}
	return nil
}
