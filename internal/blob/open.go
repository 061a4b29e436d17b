package blob

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strings"
)

// Opener opens the store of a URL. The store may be used after ctx has ended.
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

// Validate returns an error if the parameters of a URL are wrong. It accepts all URLs of a store that is not registered.
func Validate(u *url.URL) error {
	k, ok := kinds[u.Scheme]
	if !ok {
		return nil
	}
	if _, err := url.ParseQuery(u.RawQuery); err != nil {
		return errors.New("the parameters are not a list of name=value, separated by &; write ; as %3B and % as %25")
	}
	plain, _ := cutPrefix(u)
	return k.validate(plain)
}

// Open opens the bucket of a URL. The URL's path and then its parameter "prefix" are put before the keys of all objects.
func Open(ctx context.Context, u *url.URL) (*Bucket, error) {
	k, ok := kinds[u.Scheme]
	if !ok {
		return nil, fmt.Errorf("this program has no store for %s:// URLs", u.Scheme)
	}
	plain, prefix := cutPrefix(u)
	s, err := k.open(ctx, plain)
	if err != nil {
		return nil, err
	}
	if prefix != "" {
		s = &prefixed{s, prefix}
	}
	return NewBucket(s), nil
}

// Folder returns the folder that the path of a bucket's URL names, such as "prod/archive/", or "" for the root.
func Folder(u *url.URL) string {
	if folder := strings.TrimPrefix(path.Clean("/"+u.Path), "/"); folder != "" {
		return folder + "/"
	}
	return ""
}

// cutPrefix returns the URL of the whole bucket, and the prefix of the keys.
func cutPrefix(u *url.URL) (plain *url.URL, prefix string) {
	query := u.Query()
	prefix = Folder(u) + query.Get("prefix")
	query.Del("prefix")
	return &url.URL{Scheme: u.Scheme, Host: u.Host, RawQuery: query.Encode()}, prefix
}
