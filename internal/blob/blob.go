// Package blob reads and writes objects: whole files that are named by keys, such as "a/b/c".
//
// A Store is a place that has objects: a folder, this process's memory, or a bucket in a cloud. Open takes its URL. A
// folder is file:///absolute/path, or file://relative/path beside the configuration. s3://, gs:// and azblob:// name a
// bucket, and with a path a folder in it. The query has the parameters of the store, but never its credentials.
//
// Package cloud registers the stores for buckets. So a program links their large libraries only if it imports that
// package.
package blob

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

var (
	// ErrNotFound means that there is no object with the key.
	ErrNotFound = errors.New("not found")
	// ErrExists means that there is an object with the key already.
	ErrExists = errors.New("exists already")
	// ErrNotExclusive means that the store cannot refuse to replace an object.
	ErrNotExclusive = errors.New("the store cannot refuse to overwrite")
	// ErrForbidden means that the credentials do not permit the request.
	ErrForbidden = errors.New("forbidden")
)

// Store is a place that has objects. It is safe for concurrent use. Errors wrap ErrNotFound, ErrExists,
// ErrNotExclusive and ErrForbidden.
type Store interface {
	// List returns one page of objects in the order of their keys, and the token of the next page, which is ""
	// after the last one. The token of the first page is "".
	List(ctx context.Context, opts ListOptions, token string) (page []*ListObject, next string, err error)
	// Attributes describes an object.
	Attributes(ctx context.Context, key string) (*Attributes, error)
	// Read reads length bytes of an object from offset. length must not be 0; if it is negative, Read reads to the
	// end. If the object is too short, there are fewer bytes, or an error.
	Read(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error)
	// Create begins an object. If exclusive is set, it does not replace an existing object: Create or Close returns
	// ErrExists.
	Create(ctx context.Context, key string, exclusive bool) (Writer, error)
	// Delete removes an object. It may return ErrNotFound if the object does not exist.
	Delete(ctx context.Context, key string) error
	// Close releases the resources of the store.
	Close() error
}

// Writer writes one object. The object appears when Close has returned nil, and is then complete and durable. After an
// error of Close it is unknown whether the object has appeared. The object does not appear if the context of Create
// ends before Close is called.
type Writer interface {
	io.Writer
	Close() error
	// Abort ends the writing instead of Close. The object does not appear.
	Abort() error
}

// ListOptions select objects.
type ListOptions struct {
	// Prefix begins the keys of all objects that are listed.
	Prefix string
	// Delimiter, if not "", groups objects. All whose keys are equal up to the first delimiter after the prefix
	// become one entry.
	Delimiter string
}

// ListObject is an entry of a list.
type ListObject struct {
	Key     string
	Size    int64
	ModTime time.Time
	IsDir   bool // it stands for all objects whose keys begin with Key
}

// Attributes describe an object.
type Attributes struct {
	Size    int64
	ModTime time.Time
}

// Bucket adds functions for its users to a store.
type Bucket struct{ store Store }

// NewBucket returns the bucket of a store.
func NewBucket(s Store) *Bucket { return &Bucket{s} }

// Close closes the store.
func (b *Bucket) Close() error { return b.store.Close() }

// List lists objects in the order of their keys.
func (b *Bucket) List(opts *ListOptions) *ListIterator {
	return &ListIterator{store: b.store, opts: *opts, more: true}
}

// Attributes describes an object.
func (b *Bucket) Attributes(ctx context.Context, key string) (*Attributes, error) {
	return b.store.Attributes(ctx, key)
}

// Exists reports whether there is an object.
func (b *Bucket) Exists(ctx context.Context, key string) (bool, error) {
	_, err := b.store.Attributes(ctx, key)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// NewReader reads a whole object.
func (b *Bucket) NewReader(ctx context.Context, key string) (io.ReadCloser, error) {
	return b.store.Read(ctx, key, 0, -1)
}

// NewRangeReader reads a part of an object. With a negative length it reads up to the end.
func (b *Bucket) NewRangeReader(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if offset < 0 {
		return nil, fmt.Errorf("read %s: negative offset %d", key, offset)
	}
	if length == 0 { // the clouds have no empty ranges
		_, err := b.store.Attributes(ctx, key)
		return io.NopCloser(bytes.NewReader(nil)), err
	}
	return b.store.Read(ctx, key, offset, length)
}

// ReadAll returns a whole object.
func (b *Bucket) ReadAll(ctx context.Context, key string) ([]byte, error) {
	r, err := b.NewReader(ctx, key)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(r)
	return content, errors.Join(err, r.Close())
}

// NewWriter begins an object, as Store.Create does. Close or Abort must be called.
func (b *Bucket) NewWriter(ctx context.Context, key string, exclusive bool) (Writer, error) {
	return b.store.Create(ctx, key, exclusive)
}

// WriteAll writes a whole object, and replaces one with the same key.
func (b *Bucket) WriteAll(ctx context.Context, key string, content []byte) error {
	return b.write(ctx, key, bytes.NewReader(content))
}

// Copy reads an object, and writes it under another key.
func (b *Bucket) Copy(ctx context.Context, to, from string) error {
	r, err := b.NewReader(ctx, from)
	if err != nil {
		return err
	}
	defer r.Close()
	return b.write(ctx, to, r)
}

func (b *Bucket) write(ctx context.Context, key string, content io.Reader) error {
	w, err := b.NewWriter(ctx, key, false)
	if err != nil {
		return err
	}
	if _, err := io.Copy(w, content); err != nil {
		return errors.Join(err, w.Abort())
	}
	return w.Close()
}

// Delete removes an object.
func (b *Bucket) Delete(ctx context.Context, key string) error { return b.store.Delete(ctx, key) }

// ListIterator returns the objects of a list one by one.
type ListIterator struct {
	store Store
	opts  ListOptions
	page  []*ListObject
	token string
	more  bool
}

// Next returns the next object, and io.EOF after the last one.
func (i *ListIterator) Next(ctx context.Context) (*ListObject, error) {
	for len(i.page) == 0 {
		if !i.more {
			return nil, io.EOF
		}
		var err error
		if i.page, i.token, err = i.store.List(ctx, i.opts, i.token); err != nil {
			return nil, err
		}
		i.more = i.token != ""
	}
	next := i.page[0]
	i.page = i.page[1:]
	return next, nil
}
