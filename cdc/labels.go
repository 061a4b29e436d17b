package cdc

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// labelCheck finds labels of enums that the definition of a table lacks. ALTER TYPE sends no Relation message, so only a
// row shows that the definition is outdated.
type labelCheck struct {
	columns []enumColumn
	values  []row.Value // scratch space
}

// enumColumn is a column of an enum, or of an array of one.
type enumColumn struct {
	at     int // among the columns that the server sends
	typ    *row.Type
	labels map[string]bool
}

func newLabelCheck(s *row.Schema, hidden hiddenColumns) (check labelCheck) {
	at := -1
	for i := range s.Columns {
		for at++; at < len(hidden) && hidden[at]; {
			at++
		}
		t := &s.Columns[i].Type
		if t.Element().Class != row.Enum || s.Incomplete { // the stream is behind a migration; a newer definition has the labels
			continue
		}
		c := enumColumn{at: at, typ: t, labels: map[string]bool{}}
		for _, label := range sqlvalue.Labels(t.Element()) {
			c.labels[label] = true
		}
		check.columns = append(check.columns, c)
	}
	return check
}

// hasUnknown reports whether a row, as the server has sent it, has a label that the definition lacks.
func (l *labelCheck) hasUnknown(r row.Row) bool {
	for _, c := range l.columns {
		l.values = append(l.values[:0], r.Column(c.at))
		if value := l.values[0]; c.typ.Class == row.Array && value.IsText() {
			l.values, _ = row.AppendElements(l.values[:0], c.typ, value.Text) // a text that is no array has no labels
		}
		if slices.ContainsFunc(l.values, func(v row.Value) bool { return v.IsText() && !c.labels[string(v.Text)] }) {
			return true
		}
	}
	return false
}

// renewLabels resolves a table again if a row has an unknown label. A label that was renamed since then stays unknown.
// So transactions that committed before the last read of the catalog cause no further query.
func (a *assembler) renewLabels(ctx context.Context, table *described, r row.Row) error {
	tx := a.open
	if len(table.labels.columns) == 0 || tx == nil || tx.skip || tx.CommitLSN < table.labelsUntil || !table.labels.hasUnknown(r) {
		return nil
	}
	until, err := a.awaitCommit(ctx, tx.XID)
	if err != nil {
		return fmt.Errorf("wait until a new label in %s is visible: %w", table.schema.QualifiedName(), err)
	}
	table.labelsUntil = max(until, tx.CommitLSN+1)
	return a.describe(ctx, table)
}

// commitWaits spaces the queries that wait for the end of a transaction.
var commitWaits = backoff.Config{Min: 2 * time.Millisecond, Max: 500 * time.Millisecond}

// awaitCommit blocks until a transaction of the stream is visible to other sessions, because that transaction may
// itself have changed a label. It returns the end of the log.
func awaitCommit(ctx context.Context, conn *pgx.Conn, xid uint32) (pglogrepl.LSN, error) {
	var m Moment
	err := backoff.Repeat(ctx, commitWaits, func() (bool, error) {
		m = Moment{}
		err := conn.QueryRow(ctx, `SELECT `+momentColumns+` FROM pg_current_snapshot() s`).Scan(m.targets()...)
		return err == nil && m.Running(uint64(xid)), err
	})
	return m.Flushed, err
}
