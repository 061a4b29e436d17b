package preview

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// These rough figures decide when reading a whole table is cheaper than further queries.
const (
	minQueries   = 50  // of one index, before its table may be read
	rowsPerQuery = 100 // that can be received in the time of a round trip
	scansPerRow  = 20  // rows that the server examines in the time in which one is received
	spareShare   = 4   // such a table may take a quarter of what the limits leave
)

// maxFetch is the largest number of rows that distinct reads at once.
const maxFetch = 1024

// finder reads the rows of a view from a snapshot, and keeps them.
type finder struct {
	snapshot    *snapshot
	tables      map[uint32]*table
	limits      Limits
	rows, bytes int // used so far
}

// scanError refuses a lookup for which the source would read too many rows. The snapshot stays usable.
type scanError struct{ error }

func tablesOf(v *views.View) map[uint32]*table {
	tables := map[uint32]*table{}
	for _, schema := range v.Schemas() {
		tables[schema.OID] = newTable(schema, v.UsesColumn)
	}
	return tables
}

// find is a views.Finder.
func (f *finder) find(ctx context.Context, declared mirror.Index, values []byte, visit func([]byte, mirror.Record) error) error {
	keys, err := f.keys(ctx, declared, values)
	if err != nil {
		return err
	}
	return f.tables[declared.OID].visit(keys, visit)
}

// keys returns the sorted keys of the rows that have some values.
func (f *finder) keys(ctx context.Context, declared mirror.Index, values []byte) ([]string, error) {
	ix := f.tables[declared.OID].index(declared)
	keys, ok := ix.known(values)
	if !ok {
		if err := f.lookUp(ctx, ix, values); err != nil {
			return nil, fmt.Errorf("find rows by %s: %w", ix, err)
		}
		keys, _ = ix.known(values)
	}
	return keys, nil
}

// lookUp reads the rows that have some values into an index.
func (f *finder) lookUp(ctx context.Context, ix *index, values []byte) error {
	t := ix.table
	if err := f.snapshot.lock(ctx, t); err != nil {
		return err
	}
	where, params := f.snapshot.dialect.where(ix, values)
	if where == "" || f.prefersWhole(ix) {
		return f.readWhole(ctx, ix)
	}
	sql := t.selectSQL + " WHERE " + where
	if ix.scanned == 0 && t.whole.Cost > 0 {
		plan, err := f.snapshot.explain(ctx, sql, params)
		if err != nil {
			return err
		}
		ix.scanned = t.whole.Rows * min(1, plan.Cost/t.whole.Cost)
	}
	if int(ix.scanned) > f.limits.Scan {
		return scanError{fmt.Errorf("this scans about %s rows of %s, and a preview may scan %s; create an index, or use a smaller database",
			output.Thousands(int(ix.scanned)), t.schema.QualifiedName(), output.Thousands(f.limits.Scan))}
	}
	keys, err := f.read(ctx, t, sql, params, func(r row.Row) bool { return ix.has(r, values) })
	slices.Sort(keys)
	ix.keys[string(values)] = keys
	ix.queries++
	return err
}

// prefersWhole reports whether the queries of an index have cost as much as its whole table, and that fits the limits.
func (f *finder) prefersWhole(ix *index) bool {
	t := ix.table
	rows, spent := int(t.whole.Rows), ix.queries*(rowsPerQuery+int(ix.scanned)/scansPerRow)
	return ix.queries >= minQueries && rows <= spent && rows <= (f.limits.Rows-f.rows)/spareShare &&
		rows*(t.bytes/max(1, len(t.rows))) <= (f.limits.Bytes-f.bytes)/spareShare
}

// readWhole completes an index.
func (f *finder) readWhole(ctx context.Context, ix *index) error {
	t := ix.table
	if rows := int(t.whole.Rows); rows > f.limits.Rows {
		return scanError{fmt.Errorf("this reads all of about %s rows of %s, and a preview may read %s; use a smaller database",
			output.Thousands(rows), t.schema.QualifiedName(), output.Thousands(f.limits.Rows))}
	}
	keys, err := f.read(ctx, t, t.selectSQL, nil, nil)
	if err != nil {
		return err
	}
	slices.Sort(keys)
	clear(ix.keys)
	for _, key := range keys {
		if err := f.charge(0, ix.add(key)); err != nil {
			return err
		}
	}
	ix.complete = true
	return nil
}

// distinct visits each entry of an index once, in the order of the table's primary key, while visit returns true.
func (f *finder) distinct(ctx context.Context, declared mirror.Index, visit func(values []byte) (more bool, err error)) error {
	t := f.tables[declared.OID]
	failed := func(err error) error { return fmt.Errorf("read %s: %w", t.schema.QualifiedName(), err) }
	if err := f.snapshot.lock(ctx, t); err != nil {
		return failed(err)
	}
	if err := f.snapshot.keep(ctx, "CLOSE ALL; DECLARE roots NO SCROLL CURSOR FOR "+t.orderedSQL()); err != nil {
		return failed(err)
	}
	ix, seen := t.index(declared), map[string]bool{}
	for n := 1; ; n = min(2*n, maxFetch) {
		keys, err := f.read(ctx, t, fmt.Sprintf("FETCH %d FROM roots", n), nil, nil)
		if err != nil {
			return failed(err)
		}
		for _, key := range keys {
			values := ix.entry(t.rows[key])
			if seen[string(values)] {
				continue
			}
			seen[string(values)] = true
			if more, err := visit(values); err != nil || !more {
				return err
			}
		}
		if len(keys) < n {
			return nil
		}
	}
}

// read stores the wanted rows of a statement in their table, and returns their keys. A nil wanted accepts all.
func (f *finder) read(ctx context.Context, t *table, sql string, params [][]byte, wanted func(row.Row) bool) (keys []string, err error) {
	values := make([]row.Value, len(t.schema.Columns))
	err = f.snapshot.query(ctx, sql, params, func(texts [][]byte) error {
		for i, text := range texts {
			if values[i] = (row.Value{Kind: row.Text, Text: text}); text == nil {
				values[i].Kind = row.Null
			}
		}
		r := row.New(values...)
		if wanted != nil && !wanted(r) {
			return nil
		}
		encoded, _ := t.schema.AppendKey(nil, r) // the columns of a key are not null
		key := string(encoded)
		if keys = append(keys, key); t.rows[key] != nil {
			return nil
		}
		t.rows[key], t.bytes = r, t.bytes+len(r)
		return f.charge(1, len(r))
	})
	return keys, err
}

// charge counts what is kept in memory, and returns an error beyond the limits.
func (f *finder) charge(rows, bytes int) error {
	if f.rows, f.bytes = f.rows+rows, f.bytes+bytes; f.rows > f.limits.Rows || f.bytes > f.limits.Bytes {
		return fmt.Errorf("a preview may read %s rows and %s; request fewer or smaller documents, or use a smaller database",
			output.Thousands(f.limits.Rows), output.Bytes(int64(f.limits.Bytes)))
	}
	return nil
}
