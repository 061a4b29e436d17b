package disk

import (
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Forget makes a Pebble database remove files as soon as it does not need them. By default, Pebble keeps a few logs
// with their old contents, to overwrite them later. It does not keep them with a cleaner that preserves files, and the
// only such cleaner moves them into a folder "archive". So Forget uses this cleaner, and a file system that removes the
// files instead of moving them there.
func Forget(opts *pebble.Options) {
	opts.Cleaner = pebble.ArchiveCleaner{}
	opts.FS = forgettingFS{opts.FS}
}

type forgettingFS struct{ vfs.FS }

const archiveFolder = "archive"

// Unwrap implements vfs.FS.
func (f forgettingFS) Unwrap() vfs.FS { return f.FS }

func (f forgettingFS) MkdirAll(dir string, perm os.FileMode) error {
	if filepath.Base(dir) == archiveFolder {
		return nil
	}
	return f.FS.MkdirAll(dir, perm)
}

func (f forgettingFS) Rename(old, name string) error {
	if filepath.Base(filepath.Dir(name)) == archiveFolder {
		return f.Remove(old)
	}
	return f.FS.Rename(old, name)
}
