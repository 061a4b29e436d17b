package bloburl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// Root returns the URL of a bucket without its path. Earlier releases ignored the path, and wrote there. Root reports
// false if the URL has no such path.
func Root(address string) (string, bool) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "file" || blob.Folder(u) == "" {
		return "", false
	}
	u.Path, u.RawPath = "", ""
	return u.String(), true
}

// Locate is Open for a caller whose objects are in the given folders, which no other deployment uses. If these are
// empty below the URL's path but not at its Root, it opens the root and reports true.
func Locate(ctx context.Context, address, dir string, folders []string) (b *blob.Bucket, atRoot bool, err error) {
	b, err = Open(ctx, address, dir)
	rootAddress, hasPath := Root(address)
	if err != nil || !hasPath {
		return b, false, err
	}
	found, err := hasObjects(ctx, b, folders)
	if err != nil {
		return nil, false, errors.Join(err, b.Close())
	}
	if found {
		return b, false, nil
	}
	root, err := Open(ctx, rootAddress, dir)
	if err != nil {
		return nil, false, errors.Join(err, b.Close())
	}
	if atRoot, err = hasObjects(ctx, root, folders); IsForbidden(err) {
		err = nil // the credentials are limited to the path, so they have written nothing at the root
	}
	unused := root
	if atRoot {
		b, unused = root, b
	}
	if err := errors.Join(err, unused.Close()); err != nil {
		return nil, false, errors.Join(err, b.Close())
	}
	return b, atRoot, nil
}

// IsForbidden reports whether a store has refused a request because of its permissions.
func IsForbidden(err error) bool {
	e, ok := errors.AsType[*rest.Error](err)
	return ok && e.Status == http.StatusForbidden
}

// hasObjects reports whether any of the folders has an object.
func hasObjects(ctx context.Context, b *blob.Bucket, folders []string) (bool, error) {
	for _, folder := range folders {
		_, err := b.List(&blob.ListOptions{Prefix: folder}).Next(ctx)
		if err == nil {
			return true, nil
		}
		if !errors.Is(err, io.EOF) {
			return false, fmt.Errorf("list %s: %w", folder, err)
		}
	}
	return false, nil
}
