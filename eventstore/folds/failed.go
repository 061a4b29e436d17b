package folds

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// Warnings names a failed row of each fold that has one. It does no I/O.
func (s *Set) Warnings() (warnings []string) {
	for _, t := range s.all() {
		if stream := t.failedStream.Load(); stream != nil {
			warnings = append(warnings, fmt.Sprintf("the row of stream %q in %s has stopped at a faulty event, which its column error names; "+
				"correct the fold or the event", *stream, t.schema.QualifiedName()))
		}
	}
	return warnings
}

func hasFailed(r row.Row) bool { return r != nil && r.Column(r.Len()-1).IsText() }

// noteChange makes Run search the table again if the change of a stream's row can change the warning.
func (t *table) noteChange(stream string, is row.Row) {
	if named := t.failedStream.Load(); named == nil && hasFailed(is) || named != nil && *named == stream && !hasFailed(is) {
		t.searched.Store(false)
	}
}

// findFailed sets the failedStream of a complete table.
func (s *Set) findFailed(ctx context.Context, t *table, between Turns) error {
	if t.searched.Load() || !t.built.Load() {
		return nil
	}
	// The snapshot then has all changes that were noted. It must be taken outside, because it waits for a large transaction.
	if err := between(ctx, func(context.Context) error { t.searched.Store(true); return nil }); err != nil {
		return err
	}
	snapshot, err := s.mirror.Snapshot(ctx)
	if err != nil {
		return err // ctx has ended
	}
	var stream *string
	errFound := errors.New("found")
	err = snapshot.Scan(t.schema.OID, nil, func(_ []byte, rec mirror.Record) error {
		if !hasFailed(rec.Row) {
			return ctx.Err()
		}
		stream = new(string(rec.Row.Column(0).Text))
		return errFound
	})
	if errors.Is(err, errFound) {
		err = nil
	}
	if was := t.failedStream.Swap(stream); err != nil || (was == nil) != (stream == nil) || was != nil && *was != *stream {
		t.searched.Store(false) // changes during the scan were compared with the former stream
	}
	return errors.Join(err, snapshot.Close())
}
