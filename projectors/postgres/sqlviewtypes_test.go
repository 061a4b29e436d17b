package postgres

import (
	"testing"
)

func TestSQLViewCollations(t *testing.T) {
	const (
		identity = `SELECT oid || pg_get_viewdef(oid) FROM pg_class WHERE oid = 'lanternist_views.t'::regclass`
		body     = `{"name":"Éclair","code":"a","city":"Oslo","tags":["b"]}`
		values   = `name text "Éclair", code text "a", city text "Oslo", tags text[] ["b"]`
		wanted   = `name "default", code "C", city "default", tags "default"`
		older    = `name "C", code "C", city "C", tags "C"`
	)
	v := newChangingView(t)
	define := func(indexes string) {
		v.store = v.client.Store(tableView(t, "id integer, name text, code text, city text, tags text[]",
			"fields: {name: , code: {as: keyword}, city: , tags: }\npostgres: {indexes: "+indexes+"}"))
	}
	check := func(want string) {
		t.Helper()
		v.want(collations, want)
		v.wantRow(values)
		v.wantWarning()
	}
	define("[city]")
	v.asRelease(body)
	check(`name "default", code "C", city "C", tags "default"`)

	// An upgrade leaves the SQL view of an older version alone.
	v.db.Exec(`DROP VIEW lanternist_views.t`, `UPDATE lanternist_views._generations SET layout = (layout::jsonb - 'sql_view')::json`,
		`CREATE VIEW lanternist_views.t AS SELECT _id, _version, _doc AS document, name, code, city, tags FROM lanternist_views._t_1`)
	before := ask(t, v.client.pool, identity)
	define("[city]")
	v.maintain()
	v.want(identity, before)
	check(older)

	v.db.Exec("CREATE VIEW public.report AS SELECT name FROM lanternist_views.t")
	v.build(body)
	check(older)
	v.db.Exec("DROP VIEW public.report")
	v.build(body)
	check(wanted)

	v.db.Exec("CREATE VIEW public.report AS SELECT name FROM lanternist_views.t")
	define("[name]")
	v.build(body)
	check(wanted)
	v.db.Exec("DROP VIEW public.report")
	v.build(body)
	check(wanted)
}

func TestKeptColumnIsExactOrNull(t *testing.T) {
	c := testClient(t, nil)
	for _, one := range []struct{ from, value, to, want string }{
		{sqlTimestamp, "2026-01-31 15:00", sqlDate, "null"},
		{sqlTimestamp, "2026-01-31 00:00:00.000001", sqlDate, "null"},
		{sqlTimestamp, "2026-01-31 00:00", sqlDate, `"2026-01-31"`},
		{sqlTimestamp, "infinity", sqlDate, `"infinity"`},
		{sqlTimestampTZ, "2026-01-31 00:00+02", sqlDate, "null"},
		{sqlTimestampTZ, "2026-01-31 02:00+02", sqlDate, `"2026-01-31"`},
		{sqlBigint, "9007199254740993", sqlFloat, "null"},
		{sqlBigint, "9007199254740992", sqlFloat, "9.007199254740992e+15"},
		{sqlNumeric, "0.12345678901234567890", sqlFloat, "null"},
		{sqlNumeric, "0.10", sqlFloat, "0.1"},
		{sqlNumeric, "1e400", sqlFloat, "null"},
		{sqlNumeric, "NaN", sqlFloat, `"NaN"`},
		{sqlNumeric, "-Infinity", sqlFloat, `"-Infinity"`},
		{sqlText, "9007199254740993", sqlFloat, "null"},
		{sqlFloat, "2.5", sqlBigint, "null"},
	} {
		value := convert("v", valueType{element: one.from}, valueType{element: one.to})
		got := ask(t, c.pool, "SELECT to_json("+value+")::text FROM (SELECT $1::text::"+one.from+" AS v OFFSET 0) AS t", one.value)
		if got != one.want {
			t.Errorf("%s %s as %s is %s, want %s", one.from, one.value, one.to, got, one.want)
		}
	}
}

func TestEmptyListIsNullInTheSQLView(t *testing.T) {
	v := newChangingView(t)
	v.store = v.client.Store(tableView(t, "id integer, tags text[]", "fields: {tags: }\npostgres: {}"))
	v.build(`{"tags":[]}`)
	v.wantRow("tags text[] null")
}
