package disk

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/lanternist/lanternist/internal/backoff"
)

// Room waits until the file system of dir has so many bytes free, or until ctx ends. Call it before a piece of work and
// without holding locks or other resources, so that others can free space meanwhile. If the system does not report its
// free space, Room returns at once.
func (d *Disk) Room(ctx context.Context, dir string, bytes int64) error {
	if d == nil {
		return nil
	}
	err := CheckRoom(dir, bytes)
	if err == nil {
		return nil
	}
	w := d.begin(dir, err)
	defer d.end(w)
	for delay := retryDelayMin; ; delay = min(2*delay, retryDelayMax) {
		if err := backoff.Sleep(ctx, delay); err != nil {
			return err
		}
		if CheckRoom(dir, bytes) == nil {
			return nil
		}
	}
}

// CheckRoom returns an error if the file system has fewer bytes free.
func CheckRoom(dir string, bytes int64) error {
	free, ok := freeBytes(dir)
	if !ok || free >= bytes {
		return nil
	}
	return &fs.PathError{Op: "write to", Path: dir, Err: fmt.Errorf("%d MiB are free, %d MiB are to be: %w", free>>20, bytes>>20, syscall.ENOSPC)}
}

// SyncDir makes the entries of a folder durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
