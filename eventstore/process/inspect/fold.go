package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// ErrBuilding means that the fold of a process is not complete yet.
var ErrBuilding = errors.New("is being built")

// InstanceRow is an instance in a list.
type InstanceRow struct {
	Process string         `json:"process"`
	Key     string         `json:"key"`
	State   string         `json:"state"`
	Status  process.Status `json:"status" enum:"running,undoing,stuck,completed,undone,cancelled"`
	Since   time.Time      `json:"since" doc:"When it entered the state."`
	Due     *time.Time     `json:"due,omitempty" doc:"The next timer, or the last one if all have fired."`
	Reason  string         `json:"reason,omitempty"`
	Overdue bool           `json:"overdue,omitempty" doc:"Whether it is still running a minute after due."`
}

// Ended reports whether the instance has reached its end.
func (r InstanceRow) Ended() bool { return (&process.Instance{Status: r.Status}).Ended() }

func (r *InstanceRow) needsOperator() bool { return r.Status == process.Stuck || r.Overdue }

func (r *InstanceRow) setOverdue(now time.Time) {
	r.Overdue = r.Status == process.Running && r.Due != nil && now.Sub(*r.Due) > executor.OverdueAfter
}

// Scan calls visit for each instance of a process, in any order.
type Scan func(ctx context.Context, name string, visit func(InstanceRow)) error

// ScanFolds returns a Scan that reads a mirror. folds returns the current tables of all folds.
func ScanFolds(m *mirror.Mirror, folds func() []*row.Schema) Scan {
	return func(ctx context.Context, name string, visit func(InstanceRow)) (err error) {
		tables := folds()
		at := slices.IndexFunc(tables, func(s *row.Schema) bool { return s.Name == name })
		if at < 0 || !m.Loaded(tables[at].OID) {
			return fmt.Errorf("folds.%s %w", name, ErrBuilding)
		}
		snapshot, err := m.Snapshot(ctx)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, snapshot.Close()) }()
		now := time.Now()
		return snapshot.Scan(tables[at].OID, nil, func(_ []byte, rec mirror.Record) error {
			r, err := rowOf(rec)
			if err != nil || r.Status == "" { // a stream of the category that is no instance
				return err
			}
			r.setOverdue(now)
			visit(r)
			return ctx.Err()
		})
	}
}

// rowOf converts a row of a fold.
func rowOf(rec mirror.Record) (r InstanceRow, err error) {
	text := func(column string) string { return string(rec.Row.Column(rec.Schema.Column(column)).Text) }
	r = InstanceRow{Process: rec.Schema.Name, Key: text("id"), State: text("state"), Status: process.Status(text("status")), Reason: text("reason")}
	if r.Status == "" {
		return r, nil
	}
	if r.Since, err = parseTime(text("since")); err == nil && text("due") != "" {
		r.Due = new(time.Time)
		*r.Due, err = parseTime(text("due"))
	}
	return r, err
}

// parseTime reads a timestamptz as folds store it.
func parseTime(text string) (time.Time, error) {
	t, err := time.Parse("2006-01-02 15:04:05Z07", text)
	return t.UTC(), err
}
