package postgres

import (
	"strings"
	"testing"
)

func TestRebuildKeepsIntegerColumns(t *testing.T) {
	for _, typ := range []string{sqlSmallint, sqlInteger} {
		t.Run(typ, func(t *testing.T) {
			v := newChangingView(t)
			define := func(source, field string) {
				v.store = v.client.Store(tableView(t, "id integer, qty "+source, "fields: {qty: "+field+"}\npostgres: {indexes: [qty]}"))
			}
			check := func() {
				t.Helper()
				v.wantRow("qty " + typ + " 2")
				v.want("SELECT (date '2026-01-01' + qty)::text FROM lanternist_views.t", "2026-01-03")
				v.wantWarning()
			}
			define(typ, "")
			v.build(`{"qty":2}`)
			v.asOlderVersion(typ, "qty")
			v.build(`{"qty":2}`)
			check()
			if sql := ask(t, v.client.pool, "SELECT pg_get_viewdef('lanternist_views.t')"); strings.Contains(sql, "::") {
				t.Errorf("no index serves the converted column: %s", sql)
			}
			promote(t, v.store, 1)
			check()
			v.db.Exec("DROP VIEW lanternist_views.t")
			v.build(`{"qty":2}`)
			check()

			define(typ, "{as: keyword}")
			v.build(`{"qty":2}`)
			v.wantRow(`qty text "2"`)
			promote(t, v.store, 3)
			check()

			define(sqlBigint, "")
			v.build(`{"qty":5000000000}`)
			v.wantRow("qty bigint 5000000000")

			// A column that is a bigint stays one, also over a generation of format 1.
			define(typ, "")
			promote(t, v.store, 1)
			v.wantRow("qty bigint 2")
			v.build(`{"qty":3}`)
			v.wantRow("qty bigint 3")
		})
	}
}

func TestRebuildKeepsTypesOfMappedColumns(t *testing.T) {
	const columns, fields, body = "id integer, qty integer, day text", "fields: {qty: , day: }\n", `{"qty":2,"day":"soon"}`
	v := newChangingView(t)
	v.store = v.client.Store(tableView(t, columns, fields+"search: {}"))
	v.build(body)
	v.asOlderVersion(sqlInteger, "qty, day")
	v.store = v.client.Store(tableView(t, columns, fields+"search: {mappings: {qty: {type: keyword}, day: {type: date}}}"))
	for range 2 {
		v.build(body)
		v.wantRow(`qty integer 2, day text "soon"`)
		v.wantWarning()
	}
}
