package rest

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"
)

// Upload writes one object, at once or in parts. After Discard nothing of it is left.
type Upload interface {
	// Put writes an object of one part.
	Put(ctx context.Context, whole []byte) error
	// Begin is called before the first of several parts.
	Begin(ctx context.Context) error
	// Part writes a part that is not the last one. Parts are numbered from 1.
	Part(ctx context.Context, number int, part []byte) error
	// Finish writes the last part, after all others, and makes the object appear.
	Finish(ctx context.Context, number int, part []byte) error
	// Discard removes the parts of an object that does not appear. It is called after Begin only.
	Discard(ctx context.Context) error
}

// discarding is the longest time for removing the parts of an object.
const discarding = 10 * time.Second

// Writer divides an object into parts. It implements blob.Writer.
type Writer struct {
	ctx    context.Context
	cancel context.CancelFunc
	upload Upload
	size   int
	part   []byte // the part that is being filled
	sent   int    // number of parts given to upload

	group   *errgroup.Group // writes the parts
	writing context.Context // ends when a part fails
}

// NewWriter returns a writer that uploads parts of partSize bytes, at most atOnce of them at the same time.
func NewWriter(ctx context.Context, u Upload, partSize, atOnce int) *Writer {
	w := &Writer{upload: u, size: partSize}
	w.ctx, w.cancel = context.WithCancel(ctx)
	w.group, w.writing = errgroup.WithContext(w.ctx)
	w.group.SetLimit(atOnce)
	return w
}

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (n int, err error) {
	for len(p) > 0 {
		if len(w.part) == w.size {
			if err := w.send(); err != nil {
				return n, err
			}
		}
		some := min(len(p), w.size-len(w.part))
		w.part = append(w.part, p[:some]...)
		p, n = p[some:], n+some
	}
	return n, nil
}

// send starts to write the full part.
func (w *Writer) send() error {
	if w.writing.Err() != nil {
		return context.Cause(w.writing)
	}
	if w.sent == 0 {
		if err := w.upload.Begin(w.ctx); err != nil {
			return err
		}
	}
	w.sent++
	number, part := w.sent, w.part
	w.group.Go(func() error { return w.upload.Part(w.writing, number, part) })
	w.part = make([]byte, 0, w.size)
	return nil
}

// Close makes the object appear.
func (w *Writer) Close() error {
	defer w.cancel()
	if w.sent == 0 {
		if w.ctx.Err() != nil {
			return context.Cause(w.ctx)
		}
		return w.upload.Put(w.ctx, w.part)
	}
	err := w.group.Wait()
	if err == nil {
		err = w.upload.Finish(w.ctx, w.sent+1, w.part)
	}
	if err != nil {
		return errors.Join(err, w.discard())
	}
	return nil
}

// Abort removes what was written.
func (w *Writer) Abort() error {
	w.cancel()
	if w.sent == 0 {
		return nil
	}
	_ = w.group.Wait() // its error is that of the end of ctx, or was returned by Write
	return w.discard()
}

func (w *Writer) discard() error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.ctx), discarding)
	defer cancel()
	return w.upload.Discard(ctx)
}
