package archive

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/store/journal"
)

// write writes the file of a range of batches. After that the journal need not keep them for the archiver. Writing a
// file again is harmless.
func (r *Archiver) write(ctx context.Context, first, last uint64) error {
	began := time.Now()
	store, err := r.archive.bucket(ctx)
	if err != nil {
		return err
	}
	l, err := r.archive.listed()
	if err != nil {
		return err
	}
	about := description{Program: r.cfg.Program, First: first, Last: last, Previous: l.previous(first)}
	f := &file{name: nameOf(r.archive.id, first, last), id: r.archive.id, first: first, last: last}
	f.size, err = r.upload(ctx, store, f, about, true)
	if errors.Is(err, blob.ErrNotExclusive) {
		f.size, err = r.upload(ctx, store, f, about, false)
	}
	if errors.Is(err, blob.ErrExists) {
		f.size, err = r.adopt(ctx, store, f)
	}
	if err != nil {
		return fmt.Errorf("archive batches %d-%d: %w", first, last, err)
	}
	end, err := r.journal.EntryHeader(ctx, last)
	if err != nil {
		return err
	}
	begin, err := r.journal.EntryHeader(ctx, first)
	if err != nil {
		return err
	}
	r.archive.add(f, about.Previous == "", begin.First())
	r.journal.Retain(Reader, event.NewOffset(last, 0))
	raw := end.End() - begin.Position()
	r.mu.Lock()
	r.end = end.End()
	s := &r.state
	s.State, s.Error, s.Failures, s.Since = StateRunning, "", 0, time.Time{}
	s.Written, s.WrittenFiles, s.WrittenBytes, s.WrittenRaw = time.Now(), s.WrittenFiles+1, s.WrittenBytes+uint64(f.size), s.WrittenRaw+raw
	r.mu.Unlock()
	r.log.Info("journal archived", "file", f.name, "batches", last-first+1, "bytes", f.size, "raw", raw, "took", time.Since(began).Round(time.Millisecond))
	return nil
}

// previous returns the name of the file that a file beginning with first continues, or "".
func (l *listing) previous(first uint64) string {
	if n := len(l.files); n > 0 && l.files[n-1].last+1 == first {
		return l.files[n-1].name
	}
	return ""
}

// upload writes the file. It reads the entries as the journal has them, with the memory of one block. If
// exclusive is set, it does not replace an existing file.
func (r *Archiver) upload(ctx context.Context, store *blob.Bucket, f *file, about description, exclusive bool) (size int64, err error) {
	out, err := store.NewWriter(ctx, f.name, exclusive)
	if err != nil {
		return 0, err
	}
	if size, err = r.fill(ctx, out, about); err != nil {
		return 0, errors.Join(err, out.Abort())
	}
	return size, out.Close()
}

// fill writes the entries.
func (r *Archiver) fill(ctx context.Context, out blob.Writer, about description) (int64, error) {
	w, err := newFileWriter(out, r.archive.id, about, r.cfg.BlockSize)
	if err != nil {
		return 0, err
	}
	for sequence := about.First; sequence <= about.Last; sequence++ {
		entry, err := r.journal.Entry(ctx, sequence)
		if err != nil {
			return 0, err
		}
		if err := w.add(entry); err != nil {
			return 0, err
		}
	}
	return w.finish(r.definitions())
}

// adopt accepts a file that is there already, if it has the batches that were to be written: the
// answer to its upload was lost.
func (r *Archiver) adopt(ctx context.Context, store *blob.Bucket, f *file) (int64, error) {
	attributes, err := store.Attributes(ctx, f.name)
	if err != nil {
		return 0, err
	}
	there := *f
	there.size = attributes.Size
	x, err := there.readIndex(ctx, store)
	if err != nil {
		return 0, there.damaged(f.first, f.last, err)
	}
	for i := range x.places {
		sequence := x.places[i].last()
		own, err := r.journal.EntryHeader(ctx, sequence)
		if err != nil {
			return 0, err
		}
		if own.Checksum() != x.places[i].ending.Checksum() {
			return 0, fmt.Errorf("%w: batch %d has checksum %08x in %s, and %08x in the journal",
				ErrOther, sequence, x.places[i].ending.Checksum(), f.name, own.Checksum())
		}
	}
	return there.size, nil
}

// add makes a new file visible to readers. alone means that it does not continue the one before.
func (a *Archive) add(f *file, alone, beginning bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.files.Store(a.files.Load().with(f, alone, beginning))
}

var _ journal.Archive = (*Archive)(nil)
