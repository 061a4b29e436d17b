package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
)

// Root returns the URL of a bucket without its path. Earlier releases ignored the path, and wrote there. Root reports
// false if the URL has no such path.
func Root(address string) (string, bool) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "file" || pathPrefix(u) == "" {
		return "", false
	}
	u.Path, u.RawPath = "", ""
	return u.String(), true
}

// Locate is Open for a caller whose objects are in the given folders, which no other deployment uses. If these are
// empty below the URL's path but not at its Root, it opens the root and reports true.
func Locate(ctx context.Context, address, dir string, folders []string) (b *Bucket, atRoot bool, err error) {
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
	if atRoot, err = hasObjects(ctx, root, folders); errors.Is(err, ErrForbidden) {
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

// hasObjects reports whether any of the folders has an object.
func hasObjects(ctx context.Context, b *Bucket, folders []string) (bool, error) {
	for _, folder := range folders {
		_, err := b.List(&ListOptions{Prefix: folder}).Next(ctx)
		if err == nil {
			return true, nil
		}
		if !errors.Is(err, io.EOF) {
			return false, fmt.Errorf("list %s: %w", folder, err)
		}
	}
	return false, nil
}
