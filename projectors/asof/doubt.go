package asof

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// CheckDoubts returns ErrUnavailable if rows that a view uses are not known as of a moment, which is at an offset. A
// migration can change rows without events. The journal then lacks these changes from some time after the table's last
// check until the end of its comparison.
func CheckDoubts(ctx context.Context, m *mirror.Mirror, j *journal.Journal, v *views.View, at Moment, offset event.Offset) error {
	return checkDoubts(ctx, m, j, v, at, offset, func(mirror.Doubt) bool { return true })
}

// CheckReplacements is CheckDoubts for only those migrations before which no moment is known, such as one that has
// given the name of a column to another.
func CheckReplacements(ctx context.Context, m *mirror.Mirror, j *journal.Journal, v *views.View, at Moment, offset event.Offset) error {
	return checkDoubts(ctx, m, j, v, at, offset, func(d mirror.Doubt) bool { return d.Right == 0 })
}

func checkDoubts(ctx context.Context, m *mirror.Mirror, j *journal.Journal, v *views.View, at Moment, offset event.Offset, counts func(mirror.Doubt) bool) error {
	for _, table := range v.Schemas() {
		for _, d := range trust.OfTable(m, table.OID).Gaps() {
			if !v.InDoubt(table.OID, mirror.Doubt{Open: true, Columns: d.Columns}) {
				continue
			}
			if !hasFormerColumns(table, d) {
				d.Right = 0 // the new columns do not have the values of earlier documents
			}
			if !counts(d) {
				continue
			}
			if inside, err := isInside(ctx, j, d, at, offset); err != nil {
				return err
			} else if inside {
				return fmt.Errorf("%w: view %s as of %s: %s may have changed without events by then (%s); %s",
					ErrUnavailable, v.Name(), at, table.QualifiedName(), d.Why, momentsAround(d))
			}
		}
	}
	return nil
}

// hasFormerColumns reports whether the names that moved in a doubt still mean their former columns in a definition.
func hasFormerColumns(table *row.Schema, d mirror.Doubt) bool {
	for name, number := range d.Moved {
		if at := table.Column(name); at < 0 || table.Columns[at].Number != number {
			return false
		}
	}
	return true
}

// isInside reports whether a moment may be after the migration of a doubt, and is before its last difference.
func isInside(ctx context.Context, j *journal.Journal, d mirror.Doubt, at Moment, offset event.Offset) (bool, error) {
	switch {
	case at.LSN != 0:
		return at.LSN > d.Right && (d.Open || at.LSN < d.Ended.LSN), nil
	case !d.Open && offset >= d.Ended.Offset:
		return false, nil
	}
	order, err := compareWith(ctx, j, offset, d.Right)
	if isAfter := order >= 0 || d.Right == 0; err != nil || !isAfter || d.Open {
		return isAfter, err
	}
	order, err = compareWith(ctx, j, offset, d.Ended.LSN)
	return order < 0, err
}

// compareWith compares an offset that the journal has with the place of a position.
func compareWith(ctx context.Context, j *journal.Journal, offset event.Offset, lsn pglogrepl.LSN) (int, error) {
	place, err := j.SeekLSN(ctx, lsn)
	if errors.Is(err, journal.ErrTrimmed) {
		return 1, nil
	}
	return cmp.Compare(offset, place), err
}

// momentsAround names the nearest moments outside a doubt.
func momentsAround(d mirror.Doubt) string {
	after := fmt.Sprintf("one from %s on", d.Ended.LSN)
	if d.Open {
		after = "one after the table's comparison, which is still running"
	}
	if d.Right == 0 {
		return "instead of this moment, use " + after
	}
	return fmt.Sprintf("use a moment up to %s, or %s", d.Right, after)
}

// DropCheck returns a function that returns ErrUnavailable for the moments before the last drop of a column that a view
// shows. Only the tables of part count, which is the view or some of its tenants.
func (s *Service) DropCheck(ctx context.Context, v, part *views.View) (func(Moment) error, error) {
	const droppedNumber = math.MaxInt16 // as in package views
	last, column := Moment{}, ""
	for _, table := range v.Aliases() {
		for _, c := range table.Columns {
			if c.Number != droppedNumber || !part.UsesColumn(table.OID, droppedNumber) {
				continue
			}
			var drop struct {
				LSN  pglogrepl.LSN `json:"lsn"`
				Time time.Time     `json:"time"`
			}
			text, found, err := s.Control.Get(ctx, ingest.DropKey(table.OID, c.Last))
			if found {
				err = json.Unmarshal(text, &drop)
			}
			if err != nil {
				return nil, fmt.Errorf("read when column %s of %s was dropped: %w", c.Last, table.Last, err)
			}
			if drop.LSN > last.LSN {
				last, column = Moment{LSN: drop.LSN, Time: drop.Time}, table.Last+"."+c.Last
			}
		}
	}
	return func(at Moment) error {
		if at.LSN >= last.LSN || at.LSN == 0 && !at.Time.Before(last.Time) {
			return nil
		}
		return fmt.Errorf("%w: view %s shows column %s, which was dropped; use a moment from %s on, or remove its field", ErrUnavailable, v.Name(), column, last.LSN)
	}, nil
}
