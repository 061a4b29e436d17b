package blob

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/secret"
)

// schemes are the schemes of all supported stores.
var schemes = []string{"file", "s3", "gs", "azblob"}

// Opener opens the store of a URL. Its context does not end, because the store may keep it.
type Opener func(ctx context.Context, u *url.URL) (Store, error)

// Validator returns an error with all parameters of a URL that are wrong. It does no I/O, and ignores the environment.
type Validator func(u *url.URL) error

type kind struct {
	open     Opener
	validate Validator
}

var kinds = map[string]kind{}

// Register makes Open and Validate use these functions for the URLs of a scheme. Call it in an init function.
func Register(scheme string, open Opener, validate Validator) { kinds[scheme] = kind{open, validate} }

// Validate returns an error if a URL is wrong, with all wrong parameters in one line. It does no I/O. It accepts all
// parameters of a store that is not registered.
func Validate(address string) error {
	_, err := parse(address)
	return err
}

func parse(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	switch {
	case err != nil:
		return nil, errors.New("not a URL")
	case u.Scheme == "":
		return nil, errors.New("not a URL; write file:// before the path of a folder")
	case !slices.Contains(schemes, u.Scheme):
		return nil, fmt.Errorf("%q is no blob store; want one of %s", u.Scheme+"://", strings.Join(schemes, "://, ")+"://")
	case u.Host == "" && u.Scheme != "file":
		return nil, fmt.Errorf("%s:// names no bucket", u.Scheme)
	case u.Host == "" && (u.Path == "" || u.Path == "/"):
		return nil, errors.New("file:// names no folder")
	}
	k, ok := kinds[u.Scheme]
	if !ok {
		return u, nil
	}
	if _, err := url.ParseQuery(u.RawQuery); err != nil {
		return nil, errors.New("the parameters are not a list of name=value, separated by &; write ; as %3B and % as %25")
	}
	plain, prefix := cutPrefix(u)
	if u.Scheme == "azblob" && strings.Contains(prefix, `\`) {
		return nil, errors.New("the path has a backslash, which Azure stores as a slash; write a slash")
	}
	return u, k.validate(plain)
}

// Open opens the store of a URL. Relative folders begin at dir, and a missing folder is created. In a bucket, the URL's
// path and then its parameter "prefix" are put before the keys of all objects.
func Open(ctx context.Context, address, dir string) (*Bucket, error) {
	b, err := open(ctx, address, dir)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", secret.MaskURLs(address), err)
	}
	return b, nil
}

func open(ctx context.Context, address, dir string) (*Bucket, error) {
	u, err := parse(address)
	if err != nil {
		return nil, err
	}
	if u.Scheme == "file" {
		if err := os.MkdirAll(folderPath(u, dir), 0o700); err != nil {
			return nil, err
		}
		return OpenFolder(folderPath(u, dir))
	}
	k, ok := kinds[u.Scheme]
	if !ok {
		return nil, fmt.Errorf("this program has no store for %s:// URLs", u.Scheme)
	}
	plain, prefix := cutPrefix(u)
	s, err := k.open(context.WithoutCancel(ctx), plain)
	if err != nil {
		return nil, err
	}
	if prefix != "" {
		s = &prefixed{s, prefix}
	}
	return NewBucket(s), nil
}

// folderPath returns the path of a file:// URL. A relative one begins at dir.
func folderPath(u *url.URL, dir string) string {
	local := filepath.FromSlash(u.Host + u.Path)
	if filepath.IsAbs(local) {
		return local
	}
	return filepath.Join(dir, local)
}

// pathPrefix returns the folder that the path of a bucket's URL names, such as "prod/archive/", or "" for the root.
func pathPrefix(u *url.URL) string {
	if folder := strings.TrimPrefix(path.Clean("/"+u.Path), "/"); folder != "" {
		return folder + "/"
	}
	return ""
}

// cutPrefix returns the URL of the whole bucket, and the prefix of the keys.
func cutPrefix(u *url.URL) (plain *url.URL, prefix string) {
	query := u.Query()
	prefix = pathPrefix(u) + query.Get("prefix")
	query.Del("prefix")
	return &url.URL{Scheme: u.Scheme, Host: u.Host, RawQuery: query.Encode()}, prefix
}
