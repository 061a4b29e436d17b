package disk

import (
	"errors"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Named returns inner for a Pebble database, but makes the name of each new manifest durable before anything can refer
// to it. Pebble itself syncs the folder once, for this name and for that of the marker which refers to it. If the power
// fails before this sync has returned, a file system may keep only the marker's name. The database would then not open.
func Named(inner vfs.FS) vfs.FS { return namedFS{inner} }

type namedFS struct{ vfs.FS }

// Unwrap implements vfs.FS.
func (f namedFS) Unwrap() vfs.FS { return f.FS }

// Create implements vfs.FS.
func (f namedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.Create(name, category)
	if err != nil || !strings.HasPrefix(f.PathBase(name), "MANIFEST-") {
		return file, err
	}
	if err := f.syncDir(f.PathDir(name)); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func (f namedFS) syncDir(name string) error {
	dir, err := f.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
