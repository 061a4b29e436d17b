// Package keyvalue has the handles of a Pebble database as interfaces. Their methods are those of Pebble.
//
// The compiler builds Pebble's generic code again in every package that can reach a *pebble.DB, Batch, Iterator or
// Options through a field or a method, even an unexported one. That takes seconds for each package. So the types that
// other packages import use these interfaces instead.
package keyvalue

import (
	"context"
	"io"

	"github.com/cockroachdb/pebble/v2"
)

// Reader reads a database or one of its snapshots.
type Reader interface {
	Get(key []byte) ([]byte, io.Closer, error)
	// Iterate returns an iterator over the keys from lower on and before upper. A nil bound is no limit.
	Iterate(lower, upper []byte) (Iterator, error)
	Close() error
}

// Writer changes a database or a batch.
type Writer interface {
	Set(key, value []byte, opts *pebble.WriteOptions) error
	Delete(key []byte, opts *pebble.WriteOptions) error
	DeleteRange(lower, upper []byte, opts *pebble.WriteOptions) error
}

// DB is an open database. [Pebble] gives access to its other methods.
type DB interface {
	Reader
	Writer
	NewBatch() Batch
	NewSnapshot() Reader
	Ingest(ctx context.Context, paths []string) error
	Compact(ctx context.Context, lower, upper []byte, parallel bool) error
	Flush() error
}

// Batch is a *pebble.Batch.
type Batch interface {
	Writer
	SetDeferred(keyLen, valueLen int) *pebble.DeferredBatchOp
	DeleteDeferred(keyLen int) *pebble.DeferredBatchOp
	Count() uint32
	Empty() bool
	Commit(opts *pebble.WriteOptions) error
	Close() error
}

// Iterator is a *pebble.Iterator.
type Iterator interface {
	First() bool
	Next() bool
	NextWithLimit(limit []byte) pebble.IterValidityState
	SeekGE(key []byte) bool
	SeekGEWithLimit(key, limit []byte) pebble.IterValidityState
	SeekPrefixGE(key []byte) bool
	Valid() bool
	Key() []byte
	Value() []byte
	ValueAndErr() ([]byte, error)
	Stats() pebble.IteratorStats
	Error() error
	Close() error
}

// Open opens a database, as pebble.Open does.
func Open(dir string, opts *pebble.Options) (DB, error) {
	db, err := pebble.Open(dir, opts)
	if err != nil {
		return nil, err
	}
	return database{db}, nil
}

// Pebble returns the handle of a database that Open has returned.
func Pebble(db DB) *pebble.DB { return db.(database).DB }

type database struct{ *pebble.DB }

func (d database) NewBatch() Batch     { return d.DB.NewBatch() }
func (d database) NewSnapshot() Reader { return snapshot{d.DB.NewSnapshot()} }

func (d database) Iterate(lower, upper []byte) (Iterator, error) {
	return iterator(d.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper}))
}

type snapshot struct{ *pebble.Snapshot }

func (s snapshot) Iterate(lower, upper []byte) (Iterator, error) {
	return iterator(s.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper}))
}

// iterator returns a nil interface after an error, and not a nil pointer in one.
func iterator(it *pebble.Iterator, err error) (Iterator, error) {
	if err != nil {
		return nil, err
	}
	return it, nil
}
