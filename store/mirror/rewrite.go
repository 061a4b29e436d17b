package mirror

import (
	"context"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

// Entry is a row of a table, with its definition.
type Entry struct {
	Schema *row.Schema
	Row    row.Row
}

// Limits of the rows that Rewrite passes to change at a time: their number, and about their bytes.
const (
	rewriteRows  = 1024
	rewriteBytes = 4 << 20
)

// Rewrite replaces the rows of a table by others with the same keys. change gets some rows at a time, and replaces them
// in the slice. Use Rewrite only on a copy that nothing else uses, to store its rows in another form. It drops the
// table's indexes and summaries, because they are those of the old rows; EnsureIndexes builds the indexes again. Purge
// removes the old rows from the disk.
func (m *Mirror) Rewrite(ctx context.Context, oid uint32, change func([]Entry) error) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("rewrite table %d: %w", oid, err)
		}
	}()
	var others []Index
	for _, ix := range m.declared.Load().Indexes {
		if ix.OID != oid && ix.Ready {
			others = append(others, ix.Index)
		}
	}
	if err := m.EnsureIndexes(ctx, others); err != nil {
		return err
	}
	m.writer.Lock()
	defer m.writer.Unlock()
	if err := m.dropSummaries(oid); err != nil {
		return err
	}
	lower, upper := bounds(spaceRow, oid)
	it, err := keyvalue.Pebble(m.db).NewIterWithContext(ctx, &pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return err
	}
	w := rewriter{m: m, change: change}
	for valid := it.First(); valid && err == nil; valid = it.Next() {
		if err = w.add(it.Key(), it.Value()); err == nil && (len(w.rows) == rewriteRows || w.bytes >= rewriteBytes) {
			err = w.flush()
		}
	}
	if err == nil {
		err = it.Error()
	}
	if closing := it.Close(); err == nil {
		err = closing
	}
	if err != nil {
		return err
	}
	return w.flush()
}

// rewriter holds the rows that are changed next.
type rewriter struct {
	m      *Mirror
	change func([]Entry) error
	keys   [][]byte
	old    []stored
	rows   []Entry
	bytes  int
}

func (w *rewriter) add(key, value []byte) error {
	rec, err := decodeRecord(append([]byte{}, value...))
	if err != nil {
		return err
	}
	schema, err := w.m.schema(rec.schema)
	if err != nil {
		return err
	}
	w.keys, w.old = append(w.keys, append([]byte{}, key...)), append(w.old, rec)
	w.rows = append(w.rows, Entry{schema, rec.row})
	w.bytes += len(key) + len(value)
	return nil
}

func (w *rewriter) flush() error {
	if err := w.change(w.rows); err != nil {
		return err
	}
	kv := w.m.db.NewBatch()
	defer kv.Close()
	for i, r := range w.rows {
		rec := w.old[i]
		rec.row = r.Row
		value := make([]byte, recordHeader+len(rec.row))
		rec.put(value)
		if err := kv.Set(w.keys[i], value, nil); err != nil {
			return err
		}
	}
	w.keys, w.old, w.rows, w.bytes = w.keys[:0], w.old[:0], w.rows[:0], 0
	return kv.Commit(pebble.NoSync)
}
