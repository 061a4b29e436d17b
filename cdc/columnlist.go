package cdc

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// versionColumnLists is the first version whose publications can list columns.
const versionColumnLists = 150000

// columnList has the columns that a publication lists for a table. Postgres loses the list whenever the table leaves
// the publication, which DROP COLUMN … CASCADE also causes.
type columnList struct {
	Table   string   `json:"table"` // qualified
	Numbers []int16  `json:"numbers"`
	Names   []string `json:"names"`
	// Width is the width of the definition from which the list was inferred, or 0 if it was not inferred. An inferred
	// list applies only if the table has a column up to this number that the definition lacks.
	Width int16 `json:"width,omitempty"`
}

// InferLists remembers the column lists that definitions imply. Use it for tables that were captured without a memory.
func (m *ColumnMemory) InferLists(ctx context.Context, tables []*row.Schema) error {
	return m.update(ctx, func(state *columnState) {
		for _, s := range tables {
			if int(s.Width) <= len(s.Columns) {
				continue
			}
			list := columnList{Table: s.QualifiedName(), Width: s.Width}
			for _, c := range s.Columns {
				list.Numbers, list.Names = append(list.Numbers, c.Number), append(list.Names, c.Name)
			}
			state.Lists[s.OID] = list
		}
	})
}

// publishedTable is a table with its present entry in the publication.
type publishedTable struct {
	oid       uint32
	name      string
	published bool
	listed    []int16 // nil without a column list
	numbers   []int16 // of all columns
	names     []string
	generated []bool
}

// loadColumnLists returns the column lists of tables, by OID, and remembers them. An unpublished table keeps its last
// list, or gets the list of an earlier table with its name. A table that is published without a list loses the
// remembered one, because only a user can have published it that way.
func loadColumnLists(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (map[uint32]columnList, error) {
	version, err := serverVersion(conn.PgConn())
	if err != nil || version < versionColumnLists {
		return nil, err
	}
	var remembered []uint32
	var names []string
	memory := cfg.memory()
	memory.read(func(state *columnState) {
		for oid, list := range state.Lists {
			remembered, names = append(remembered, oid), append(names, list.Table)
		}
	})
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, n.nspname || '.' || c.relname,
		       c.oid IN (SELECT t.relid FROM pg_publication x, pg_get_publication_tables(x.pubname::text) t WHERE x.pubname = $2),
		       (SELECT array_agg(k) FROM unnest(pr.prattrs::int2[]) k), a.numbers, a.names, a.generated
		  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		  LEFT JOIN pg_publication p ON p.pubname = $2
		  LEFT JOIN pg_publication_rel pr ON pr.prpubid = p.oid AND pr.prrelid = c.oid,
		       LATERAL (SELECT array_agg(attnum ORDER BY attnum), array_agg(attname::text ORDER BY attnum), array_agg(attgenerated <> '' ORDER BY attnum)
		                  FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) a(numbers, names, generated)
		 WHERE c.oid = ANY($1::oid[])
		   AND (pr.prattrs IS NOT NULL OR c.oid = ANY($3::oid[]) OR n.nspname || '.' || c.relname = ANY($4::text[]))`,
		oids, cfg.Publication, remembered, names) // CollectRows returns the error
	tables, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (t publishedTable, err error) {
		err = r.Scan(&t.oid, &t.name, &t.published, &t.listed, &t.numbers, &t.names, &t.generated)
		return t, err
	})
	if err != nil {
		return nil, fmt.Errorf("read column lists: %w", err)
	}
	lists := map[uint32]columnList{}
	return lists, memory.update(ctx, func(state *columnState) {
		for _, t := range tables {
			if list, ok := t.list(state.Lists); ok {
				lists[t.oid], state.Lists[t.oid] = list, list
			} else {
				delete(state.Lists, t.oid)
			}
		}
	})
}

// list returns the column list that applies to the table, if one does.
func (t *publishedTable) list(remembered map[uint32]columnList) (columnList, bool) {
	switch {
	case t.listed != nil:
		return t.with(func(i int) bool { return slices.Contains(t.listed, t.numbers[i]) }), true
	case t.published:
		return columnList{}, false
	}
	if was, ok := remembered[t.oid]; ok {
		had := func(i int) bool { return slices.Contains(was.Numbers, t.numbers[i]) }
		leftOut := t.with(func(i int) bool { return !had(i) && !t.generated[i] && t.numbers[i] <= was.Width })
		return t.with(had), was.Width == 0 || len(leftOut.Numbers) > 0
	}
	for _, oid := range slices.Backward(slices.Sorted(maps.Keys(remembered))) { // the newest table first
		if was := remembered[oid]; was.Table == t.name && was.Width == 0 {
			return t.with(func(i int) bool { return slices.Contains(was.Names, t.names[i]) }), true
		}
	}
	return columnList{}, false
}

// with returns a list of the table's columns for whose indexes listed returns true.
func (t *publishedTable) with(listed func(i int) bool) columnList {
	list := columnList{Table: t.name}
	for i := range t.numbers {
		if listed(i) {
			list.Numbers, list.Names = append(list.Numbers, t.numbers[i]), append(list.Names, t.names[i])
		}
	}
	return list
}

// withColumnLists returns the tables with the column lists that they are to be published with.
func withColumnLists(ctx context.Context, conn *pgx.Conn, cfg Config, tables catalogRelations) (catalogRelations, error) {
	lists, err := loadColumnLists(ctx, conn, cfg, oidsOf(tables))
	if err != nil {
		return nil, err
	}
	tables = slices.Clone(tables)
	for i := range tables {
		if list, ok := lists[tables[i].oid]; ok {
			var quoted []string
			for _, name := range list.Names {
				quoted = append(quoted, quoteIdentifier(name))
			}
			tables[i].columnList = " (" + strings.Join(quoted, ", ") + ")"
		}
	}
	return tables, nil
}
