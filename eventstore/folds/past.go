package folds

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/trust"
)

// Errors of RowAsOf.
var (
	ErrNoRow      = errors.New("no such row")
	ErrFailed     = errors.New("the row has stopped")
	ErrIncomplete = errors.New("the event store is being loaded, or compared with the source")
)

// RowAsOf folds the mirror's copy of a stream with the present definition. It stops after a version, unless that is 0,
// and before the first event that was recorded after a time, unless that is nil. It returns the row as JSON, and the
// progress of the mirror. It does not read the fold's table, and is safe for concurrent use after Attach.
func (s *Set) RowAsOf(ctx context.Context, fold, stream string, version int64, at *time.Time) (json.RawMessage, mirror.Progress, error) {
	f, err := s.foldOf(fold, stream)
	if err != nil {
		return nil, mirror.Progress{}, err
	}
	r := replay{fold: f, stream: stream, version: version, at: at}
	progress, err := s.scanStream(ctx, stream, r.apply)
	if err != nil {
		return nil, progress, err
	}
	text, err := r.result()
	return text, progress, err
}

// foldOf returns the fold with a name, if the stream is of its category.
func (s *Set) foldOf(name, stream string) (*envelopes.Fold, error) {
	t := s.find(name)
	if t == nil {
		var names []string
		for _, t := range s.all() {
			names = append(names, t.Name)
		}
		return nil, fmt.Errorf("%w: there is no fold %q%s", ErrNoRow, name, diag.Suggestion(name, names))
	}
	if !strings.HasPrefix(stream, t.Category+"-") || strings.ContainsRune(stream, 0) { // a zero ends a part of a key
		return nil, fmt.Errorf("%w: the streams of fold %s have names such as %s-42, and not %q", ErrNoRow, name, t.Category, stream)
	}
	return t.Fold, nil
}

// scanStream visits the events of a stream in the order of their versions, in one snapshot of the mirror.
func (s *Set) scanStream(ctx context.Context, stream string, visit func(*envelopes.StoredEvent) error) (at mirror.Progress, err error) {
	load, loaded := s.load()
	if !loaded {
		return at, ErrIncomplete
	}
	snapshot, err := s.mirror.Snapshot(ctx)
	if err != nil {
		return at, err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	at = snapshot.Progress()
	events := trust.OfTable(s.mirror, load.Events)
	if now, loaded := s.load(); !loaded || now != load || events.Misses(at.Offset) {
		return at, ErrIncomplete
	}
	return at, snapshot.Scan(load.Events, row.KeyOf(stream), func(_ []byte, rec mirror.Record) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		e, err := envelopes.ReadStored(rec.Schema, bytes.Clone(rec.Row)) // a fold written in Go may keep what it is given
		if err != nil {
			return err
		}
		return visit(e)
	})
}

// replay folds the beginning of one stream.
type replay struct {
	fold    *envelopes.Fold
	stream  string
	version int64      // of the last event to apply, or 0
	at      *time.Time // may be nil

	is   row.Row // nil if the applied events make no row
	seen int64   // the version of the last event that was read
}

// apply applies the next event, or returns mirror.ErrStop if that is too late.
func (r *replay) apply(e *envelopes.StoredEvent) error {
	if r.seen = e.Version; r.version != 0 && e.Version > r.version {
		return mirror.ErrStop
	}
	if r.at != nil {
		recorded, err := e.RecordedAt()
		if err != nil {
			return err
		}
		if recorded.After(*r.at) {
			return mirror.ErrStop
		}
	}
	r.is, _ = r.fold.Next(r.is, e) // the row keeps the error until an event deletes it, and result returns it
	return nil
}

// result returns the row without its last column, which is error.
func (r *replay) result() (json.RawMessage, error) {
	switch {
	case r.seen == 0:
		return nil, fmt.Errorf("%w: stream %q has no events", ErrNoRow, r.stream)
	case r.seen < r.version:
		return nil, fmt.Errorf("%w: stream %q is at version %d, not yet at %d", ErrNoRow, r.stream, r.seen, r.version)
	case r.is == nil:
		return nil, fmt.Errorf("%w: by then, the events of stream %q had made no row, or had deleted it", ErrNoRow, r.stream)
	}
	values := r.is.Values(nil)
	last := len(values) - 1
	if values[last].IsText() {
		return nil, fmt.Errorf("%w at %s; correct the fold or the event, or read an earlier version", ErrFailed, values[last].Text)
	}
	text := []byte{'{'}
	for i, v := range values[:last] {
		if i > 0 {
			text = append(text, ',')
		}
		c := &r.fold.Schema().Columns[i]
		if text = append(row.AppendJSONString(text, []byte(c.Name)), ':'); v.IsText() {
			text = row.AppendJSON(text, &c.Type, v.Text)
		} else {
			text = append(text, "null"...)
		}
	}
	return append(text, '}'), nil
}
