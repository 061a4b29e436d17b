package cdc

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// outlineColumn is a column of an outline.
type outlineColumn struct {
	Number int16  `json:"number"`
	Name   string `json:"name"`
	Type   string `json:"type"` // without its schema, as in columnsOfTable
}

// outline has the columns of a table, in their order.
type outline []outlineColumn

// place returns the index of the column with a number, or -1.
func (o outline) place(number int16) int {
	return slices.IndexFunc(o, func(c outlineColumn) bool { return c.Number == number })
}

func (o outline) hasName(name string) bool {
	return slices.ContainsFunc(o, func(c outlineColumn) bool { return c.Name == name })
}

// hasAll reports whether o has all columns of other, by name and type.
func (o outline) hasAll(other outline) bool {
	for _, want := range other {
		if !slices.ContainsFunc(o, func(c outlineColumn) bool { return c.Name == want.Name && c.Type == want.Type }) {
			return false
		}
	}
	return true
}

// hasMost reports whether o has more than half of the columns of other, by name.
func (o outline) hasMost(other outline) bool {
	shared := 0
	for _, c := range other {
		if o.hasName(c.Name) {
			shared++
		}
	}
	return 2*shared > len(other)
}

// outlinedTable is a table in the catalog.
type outlinedTable struct {
	OID             uint32
	Namespace, Name string
	Columns         outline
	// Writers has the transaction that has last altered each column. It also reveals a change that was undone.
	Writers []uint32
}

// isUserTable selects the rows c of pg_class that are tables, and neither partitions, temporary nor built in.
const isUserTable = `c.relkind IN ('r', 'p') AND NOT c.relispartition AND c.relpersistence <> 't' AND c.oid >= 16384`

// loadOutlines returns the tables that meet a condition on the row c of pg_class, ordered by OID.
func loadOutlines(ctx context.Context, conn *pgx.Conn, condition string, args ...any) ([]outlinedTable, error) {
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, n.nspname::text, c.relname::text, o.* FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, LATERAL (
		       SELECT json_agg(json_build_object('number', a.attnum, 'name', a.attname,
		                       'type', (SELECT typname FROM pg_type WHERE oid = a.atttypid)) ORDER BY a.attnum),
		              array_agg(a.xmin::text::oid ORDER BY a.attnum)
		         FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped) o
		 WHERE `+isUserTable+` AND (`+condition+`) ORDER BY 1`, args...) // CollectRows returns the error
	tables, err := pgx.CollectRows(rows, pgx.RowToStructByPos[outlinedTable])
	if err != nil {
		return nil, fmt.Errorf("find copies of excluded columns: %w", err)
	}
	return tables, nil
}

// originalTables has the tables in which entries matched at one check of the catalog. It is immutable once it is stored.
type originalTables struct {
	Newest   uint32                   `json:"newest"`             // the highest OID of any table
	Outlines []outline                `json:"outlines,omitempty"` // distinct, because tenants share them
	Tables   map[uint32]originalTable `json:"tables,omitempty"`   // by OID
}

type originalTable struct {
	Outline int      `json:"outline"` // index in Outlines
	Writers []uint32 `json:"writers"` // the distinct ones of outlinedTable
}

func (o *originalTables) add(t outlinedTable) {
	at := slices.IndexFunc(o.Outlines, func(other outline) bool { return slices.Equal(other, t.Columns) })
	if at < 0 {
		at, o.Outlines = len(o.Outlines), append(o.Outlines, t.Columns)
	}
	o.Tables[t.OID] = originalTable{at, appendNew(nil, t.Writers...)}
}
