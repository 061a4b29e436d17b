// Package bloburl opens the blob store of a URL. It knows the kinds of stores, but not what they contain.
//
// A folder is file:///absolute/path, or file://relative/path beside the configuration. s3://, gs:// and azblob:// name
// a bucket, and with a path a folder in it; the query has the parameters of the store (?region=…). Credentials are found
// where the store's own tools find them: environment, profile, or the machine's role. They are never part of the URL.
//
// The stores s3, gs and azblob need the libraries that authenticate. The program imports them itself, so that binaries
// that do not use them are not linked with them.
package bloburl

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/secret"
)

// schemes are the schemes of all supported stores.
var schemes = []string{"file", "s3", "gs", "azblob"}

// Validate returns an error if a URL is wrong, with all wrong parameters in one line. It does no I/O.
func Validate(address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return errors.New("not a URL")
	}
	if !slices.Contains(schemes, u.Scheme) {
		return fmt.Errorf("%q is no blob store; want one of %s", u.Scheme+"://", strings.Join(schemes, "://, ")+"://")
	}
	if u.Host == "" && (u.Scheme != "file" || u.Path == "" || u.Path == "/") {
		return fmt.Errorf("%s:// names no %s", u.Scheme, map[bool]string{true: "folder", false: "bucket"}[u.Scheme == "file"])
	}
	if err := blob.Validate(u); err != nil {
		return errors.New(strings.Join(slices.Sorted(strings.SplitSeq(err.Error(), "\n")), "; "))
	}
	return nil
}

// Open opens the store of a URL. Relative folders begin at dir, and a missing folder is created.
func Open(ctx context.Context, address, dir string) (*blob.Bucket, error) {
	if err := Validate(address); err != nil {
		return nil, fmt.Errorf("open %s: %w", secret.MaskURLs(address), err)
	}
	u, err := url.Parse(address)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", secret.MaskURLs(address), err)
	}
	if u.Scheme == "file" {
		return openFolder(u, dir)
	}
	b, err := blob.Open(context.WithoutCancel(ctx), u) // the store is used after ctx has ended
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", secret.MaskURLs(address), err)
	}
	return b, nil
}

// folderPath returns the path of a file:// URL. A relative one begins at dir.
func folderPath(u *url.URL, dir string) string {
	path := filepath.FromSlash(u.Host + u.Path)
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// openFolder opens a folder. Its files appear only when they are complete.
func openFolder(u *url.URL, dir string) (*blob.Bucket, error) {
	path := folderPath(u, dir)
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("open %s: %w", u, err)
	}
	b, err := blob.OpenFolder(path)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", u, err)
	}
	return b, nil
}
