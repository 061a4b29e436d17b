package ingest

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// keyColumns is the key of the cdc.ColumnMemory. Older releases did not store one.
const keyColumns = "ingest/withheld-columns"

// ReadColumnMemory returns what is stored about withheld columns. Its changes are not stored before KeepColumnMemory.
func ReadColumnMemory(ctx context.Context, store control.Store) (*cdc.ColumnMemory, error) {
	text, ok, err := store.Get(ctx, keyColumns)
	if err != nil {
		return nil, fmt.Errorf("read withheld columns: %w", err)
	}
	if ok {
		return cdc.ReadColumnMemory(text)
	}
	shapes, err := storedShapes(ctx, store)
	if err != nil {
		return nil, err
	}
	var tables []*row.Schema
	for _, s := range shapes {
		tables = append(tables, s.Definition)
	}
	memory := &cdc.ColumnMemory{}
	return memory, memory.InferLists(ctx, tables)
}

// KeepColumnMemory stores a memory now, and whenever it changes.
func KeepColumnMemory(ctx context.Context, store control.Store, memory *cdc.ColumnMemory) error {
	return memory.SaveWith(ctx, func(ctx context.Context, state []byte) error { return store.Put(ctx, keyColumns, state) })
}

// DropChangedTables makes the mirror drop the tables whose stored rows have a column that is excluded now, or lack one
// that is captured now. They are then loaded again. Call it before anything reads the mirror, with the definitions of
// the catalog. The mirror must be erasable if a column is excluded.
func DropChangedTables(ctx context.Context, store control.Store, m *mirror.Mirror, tables []*row.Schema, log *slog.Logger) error {
	shapes, err := storedShapes(ctx, store)
	if err != nil {
		return err
	}
	open := sync.OnceValues(func() (*schemas.Registry, error) { return schemas.Open(ctx, store) })
	for _, now := range tables {
		was := shapes[now.OID]
		if was == nil {
			continue
		}
		excluded, gained := excludedSince(was.Definition, now), gainedSince(was.Definition, now)
		if len(excluded) > 0 { // rarely, so the registry is not read at each start
			registry, err := open()
			if err != nil {
				return err
			}
			excluded = excludedSince(was.Definition, now, registry.Versions(now.OID)...)
		}
		if len(excluded)+len(gained) == 0 {
			continue
		}
		if err := m.DropTable(now.OID); err != nil {
			return err
		}
		if len(gained) > 0 {
			log.Warn("table is loaded again with columns that were withheld", "table", now.QualifiedName(), "columns", gained)
		}
		if len(excluded) > 0 {
			if err := m.Purge(ctx, now.OID); err != nil {
				return err
			}
			log.Warn("table is loaded again without excluded columns", "table", now.QualifiedName(), "columns", excluded, "note", earlierValues)
		}
		// The shape is stored last, so that a crash before it repeats these steps.
		was.Definition = now
		if err := storeShape(ctx, store, now.OID, was); err != nil {
			return err
		}
	}
	return nil
}

// earlierValues tells a person what excluding a captured column does not remove.
const earlierValues = "no event has them any longer, but earlier values remain in the journal's files until its retention ends, and in the archive"

// excludedSince returns the names of the columns that one definition has and a newer one excludes. With the versions of
// the table, it leaves out those that none has stored. The mirror's files may still have a column that is unused only now.
func excludedSince(was, now *row.Schema, versions ...*row.Schema) (names []string) {
	for _, u := range now.Unsent {
		same := func(c row.Column) bool { return c.Number == u.Number || c.Number == 0 && c.Name == u.Name }
		stores := func(s *row.Schema) bool {
			return slices.ContainsFunc(s.Columns, func(c row.Column) bool { return !c.Unused() && (same(c) || c.Likely != 0 && c.Likely == u.Number) })
		}
		if u.Excluded && slices.ContainsFunc(was.Columns, same) && (len(versions) == 0 || stores(was) || slices.ContainsFunc(versions, stores)) {
			names = append(names, u.Name)
		}
	}
	return names
}

// gainedSince returns the names of the columns that existed at the time of one definition, and that only a newer one has.
func gainedSince(was, now *row.Schema) (names []string) {
	for i := range now.Columns {
		if _, presence := was.Place(&now.Columns[i]); presence == row.Dropped {
			names = append(names, now.Columns[i].Name)
		}
	}
	return names
}
