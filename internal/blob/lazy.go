package blob

import (
	"context"
)

// Lazy opens a store when it is first used, and tries again after an error. It is safe for concurrent use.
type Lazy struct {
	open func(context.Context) (*Bucket, error)

	lock   chan struct{} // holds one value while bucket is used
	bucket *Bucket
}

// NewLazy returns the store that open returns, without calling it yet.
func NewLazy(open func(context.Context) (*Bucket, error)) *Lazy {
	return &Lazy{open: open, lock: make(chan struct{}, 1)}
}

// Bucket returns the store. After an error it can be called again.
func (l *Lazy) Bucket(ctx context.Context) (*Bucket, error) {
	select {
	case l.lock <- struct{}{}:
		defer func() { <-l.lock }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if l.bucket == nil {
		b, err := l.open(ctx)
		if err != nil {
			return nil, err
		}
		l.bucket = b
	}
	return l.bucket, nil
}

// Close closes the store, if it was opened.
func (l *Lazy) Close() error {
	l.lock <- struct{}{}
	defer func() { <-l.lock }()
	if l.bucket == nil {
		return nil
	}
	b := l.bucket
	l.bucket = nil
	return b.Close()
}
