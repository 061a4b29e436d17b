package blob

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
)

// ErrNotDeleted means that Probe has written its object, but could not delete it.
var ErrNotDeleted = errors.New("the test file was not deleted")

// probePrefix begins the name of the file that a probe writes.
const probePrefix = "lanternist-check-"

// Probe lists a folder of a store. Then it writes a small object there, reads it, and deletes it.
func Probe(ctx context.Context, b *Bucket, folder string) error {
	if _, err := b.List(&ListOptions{Prefix: folder, Delimiter: "/"}).Next(ctx); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("list %s: %w", folder, err)
	}
	key := folder + probePrefix + rand.Text()
	if err := b.WriteAll(ctx, key, []byte(key)); err != nil {
		return fmt.Errorf("write a test file: %w", err)
	}
	_, readErr := b.ReadAll(ctx, key)
	deleteErr := b.Delete(ctx, key)
	switch {
	case readErr != nil:
		return errors.Join(fmt.Errorf("read a test file: %w", readErr), deleteErr)
	case deleteErr != nil:
		return fmt.Errorf("%w: %w", ErrNotDeleted, deleteErr)
	}
	return nil
}

// ProbeFolder writes and deletes a file in the folder of a file:// URL, or in its nearest parent that exists. It creates
// no folder, which would belong to the wrong user if the daemon runs as another one. It reports false for other URLs.
func ProbeFolder(address, dir string) (isFolder bool, err error) {
	u, err := url.Parse(address)
	if err != nil {
		return false, errors.New("not a URL")
	}
	if u.Scheme != "file" {
		return false, nil
	}
	for path := folderPath(u, dir); ; path = filepath.Dir(path) {
		file, err := os.CreateTemp(path, probePrefix)
		if err == nil {
			return true, errors.Join(file.Close(), os.Remove(file.Name()))
		}
		if !errors.Is(err, fs.ErrNotExist) || path == filepath.Dir(path) {
			return true, fmt.Errorf("write a test file: %w", err)
		}
	}
}
