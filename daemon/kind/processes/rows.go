package processes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// processRows reads the rows of processes' calls from the mirror.
type processRows struct {
	mirror *mirror.Mirror
	head   func() event.Offset // of the journal
	tables func() []*row.Schema
}

func newProcessRows(h *kind.Host) processRows {
	return processRows{
		mirror: h.Mirror,
		head:   func() event.Offset { return h.Journal.Head().Offset },
		tables: func() []*row.Schema { return h.State().UsableTables() },
	}
}

// read is an executor.ReadRows. Deciders read the journal, which is ahead of the mirror, so it waits for the mirror.
func (r processRows) read(ctx context.Context, values []process.RowValue) (columns []json.RawMessage, err error) {
	if err := r.await(ctx, r.head()); err != nil {
		return nil, err
	}
	all, tables := r.tables(), make([]*row.Schema, len(values))
	for n := range values {
		if tables[n], err = process.FindTable(all, values[n].Table); err != nil {
			return nil, err
		}
		if !r.mirror.Loaded(tables[n].OID) {
			return nil, fmt.Errorf("%s is not loaded yet", values[n].Table)
		}
	}
	snapshot, err := r.mirror.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	columns = make([]json.RawMessage, len(values))
	for n := range values {
		if columns[n], err = readColumn(snapshot, tables[n], &values[n]); err != nil {
			return nil, err
		}
	}
	return columns, nil
}

// await blocks until the mirror has reached an offset.
func (r processRows) await(ctx context.Context, offset event.Offset) error {
	return broadcast.Until(ctx, r.mirror.Progress, func(at mirror.Progress) bool { return at.Offset >= offset })
}

// readColumn returns the JSON of a column. An erased value is null.
func readColumn(snapshot *mirror.Snapshot, table *row.Schema, v *process.RowValue) (json.RawMessage, error) {
	column, err := process.FindColumn(table, v.Column)
	if err != nil {
		return nil, err
	}
	key, err := rowKey(table, v)
	if err != nil {
		return nil, err
	}
	record, found, err := snapshot.Get(table.OID, key)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", v.Table, err)
	}
	if !found {
		return nil, v.NoRow()
	}
	value := column.Default()
	if at, presence := record.Schema.Place(column); presence == row.Present {
		value = record.Row.Column(at)
	}
	if !record.Schema.Keeps(column) || value.Kind == row.Unchanged {
		return nil, fmt.Errorf("column %s of %s is not loaded yet", v.Column, v.Table)
	}
	if !value.IsText() {
		return json.RawMessage("null"), nil
	}
	return row.AppendJSON(nil, &column.Type, value.Text), nil
}

// rowKey returns the key of a row in the mirror.
func rowKey(table *row.Schema, v *process.RowValue) ([]byte, error) {
	texts := v.KeyTexts()
	if texts == nil || strings.ContainsRune(strings.Join(texts, ""), 0) {
		return nil, v.NoRow()
	}
	if err := process.CheckKey(table, len(texts)); err != nil {
		return nil, err
	}
	for n, text := range texts {
		t := &table.Columns[table.Key[n]].Type
		if t.Class == row.Bool {
			texts[n] = strings.NewReplacer("true", "t", "false", "f").Replace(text)
		} else if value, err := expr.ColumnText(t, types.String(text)); err == nil { // other types are compared as written
			texts[n] = string(value.Text)
		}
	}
	return row.KeyOf(texts...), nil
}
