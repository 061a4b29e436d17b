package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/internal/blob"
)

// errFault is what a faulty store answers.
var errFault = errors.New("connection reset by peer")

// faulty is a store in memory whose operations can fail. It is below a bucket, so that everything above it is real.
type faulty struct {
	blob.Store // nil: what is not written below is not used
	inner      *blob.Bucket

	mu   sync.Mutex
	ops  int
	fail func(n int, op string) error // is asked before each operation, counted from 1
	lose func(op string) bool         // the operation is done, and its answer is lost
}

// newFaulty returns a store that works until fail is set.
func newFaulty(t testing.TB) (*faulty, *blob.Bucket) {
	f := &faulty{inner: blob.NewMemory()}
	b := blob.NewBucket(f)
	t.Cleanup(func() {
		b.Close()
		f.inner.Close()
	})
	return f, b
}

func (f *faulty) step(op string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ops++
	if f.fail == nil {
		return nil
	}
	if err := f.fail(f.ops, op); err != nil {
		return fmt.Errorf("%s: %w", op, err)
	}
	return nil
}

// set begins to count again, with other faults.
func (f *faulty) set(fail func(n int, op string) error, lose func(op string) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ops, f.fail, f.lose = 0, fail, lose
}

func (f *faulty) lost(op string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.lose != nil && f.lose(op)
}

func (f *faulty) Close() error { return nil }

func (f *faulty) Attributes(ctx context.Context, key string) (*blob.Attributes, error) {
	if err := f.step("attributes"); err != nil {
		return nil, err
	}
	return f.inner.Attributes(ctx, key)
}

func (f *faulty) List(ctx context.Context, opts blob.ListOptions, _ string) (page []*blob.ListObject, next string, err error) {
	if err := f.step("list"); err != nil {
		return nil, "", err
	}
	it := f.inner.List(&opts)
	for {
		o, err := it.Next(ctx)
		if errors.Is(err, io.EOF) {
			return page, "", nil
		}
		if err != nil {
			return nil, "", err
		}
		page = append(page, o)
	}
}

func (f *faulty) Read(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if err := f.step("read"); err != nil {
		return nil, err
	}
	r, err := f.inner.NewRangeReader(ctx, key, offset, length)
	if err != nil {
		return nil, err
	}
	return &faultyReader{r, f}, nil
}

type faultyReader struct {
	io.ReadCloser
	f *faulty
}

func (r *faultyReader) Read(p []byte) (int, error) {
	if err := r.f.step("read on"); err != nil {
		return 0, err
	}
	return r.ReadCloser.Read(p)
}

func (f *faulty) Create(ctx context.Context, key string, exclusive bool) (blob.Writer, error) {
	if err := f.step("create"); err != nil {
		return nil, err
	}
	w, err := f.inner.NewWriter(ctx, key, exclusive)
	if err != nil {
		return nil, err
	}
	return &faultyWriter{w, f}, nil
}

type faultyWriter struct {
	blob.Writer
	f *faulty
}

func (w *faultyWriter) Write(p []byte) (int, error) {
	if err := w.f.step("write"); err != nil {
		return 0, err
	}
	return w.Writer.Write(p)
}

func (w *faultyWriter) Close() error {
	if err := w.f.step("close"); err != nil {
		return errors.Join(err, w.Abort())
	}
	if err := w.Writer.Close(); err != nil {
		return err
	}
	if w.f.lost("close") {
		return fmt.Errorf("close: %w", errFault)
	}
	return nil
}

func (f *faulty) Delete(ctx context.Context, key string) error {
	if err := f.step("delete"); err != nil {
		return err
	}
	return f.inner.Delete(ctx, key)
}
