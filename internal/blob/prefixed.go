package blob

import (
	"context"
	"io"
	"strings"
)

// prefixed adds a prefix to all keys of a store. Its users do not see the prefix.
type prefixed struct {
	Store
	prefix string
}

func (p *prefixed) List(ctx context.Context, opts ListOptions, token string) ([]*ListObject, string, error) {
	opts.Prefix = p.prefix + opts.Prefix
	page, next, err := p.Store.List(ctx, opts, token)
	for _, o := range page {
		o.Key = strings.TrimPrefix(o.Key, p.prefix)
	}
	return page, next, err
}

func (p *prefixed) Attributes(ctx context.Context, key string) (*Attributes, error) {
	return p.Store.Attributes(ctx, p.prefix+key)
}

func (p *prefixed) Read(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	return p.Store.Read(ctx, p.prefix+key, offset, length)
}

func (p *prefixed) Create(ctx context.Context, key string, exclusive bool) (Writer, error) {
	return p.Store.Create(ctx, p.prefix+key, exclusive)
}

func (p *prefixed) Delete(ctx context.Context, key string) error {
	return p.Store.Delete(ctx, p.prefix+key)
}
