package postgres

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

// reindex gives the live generation the definition and the indexes of the store.
func (v *changingView) reindex() {
	v.t.Helper()
	if err := v.store.Relabel(v.t.Context(), nil, sink.Info{Number: v.number, Hash: v.store.hash}); err != nil {
		v.t.Fatal(err)
	}
	if err := v.store.KeepIndexes(v.t.Context(), func(sink.Info) error { return nil }); err != nil {
		v.t.Fatal(err)
	}
}

// wantIndexed checks whether an index serves the condition of a query on a column.
func (v *changingView) wantIndexed(query, column string, want bool) {
	v.t.Helper()
	conn := connected(v.t, v.db)
	ask(v.t, conn, "SELECT set_config('enable_seqscan', 'off', false)")
	plan, got := ask(v.t, conn, "EXPLAIN "+query), false
	for line := range strings.Lines(plan) {
		got = got || strings.Contains(line, "Index Cond:") && strings.Contains(line, column)
	}
	if got != want {
		v.t.Errorf("an index serves %s: %t, want %t\n%s", query, got, want, plan)
	}
}

func copyOfStore(s *Store) *Store {
	return &Store{client: s.client, view: s.view, definition: s.definition, layout: s.layout, hash: s.hash, sourceTypes: s.sourceTypes, section: s.section, shared: s.shared}
}

// asRelease makes the next generation of the store what release 0.5.0 has built.
func (v *changingView) asRelease(body string) {
	v.t.Helper()
	current := v.store
	v.store = copyOfStore(current)
	v.store.layout.Columns, v.store.layout.Unindexed = nil, nil
	for _, c := range current.layout.Columns {
		c.Collated, c.UUID = false, false
		if current.isDecimal(&c) {
			c.Type = sqlFloat
		}
		v.store.layout.Columns = append(v.store.layout.Columns, c)
	}
	v.build(body)
	v.store = current
	v.store.warnings.Store(nil)
}

const collations = `SELECT string_agg(attname || ' ' || attcollation::regcollation, ', ' ORDER BY attnum) FROM pg_attribute
	WHERE attrelid = 'lanternist_views.t'::regclass AND attnum > 3`

func TestIndexKeepsTheCollation(t *testing.T) {
	v := newChangingView(t)
	define := func(indexes string) {
		v.store = v.client.Store(tableView(t, "id integer, old text, city text", "fields: {old: , city: }\npostgres: {indexes: "+indexes+"}"))
	}
	const body, indexes = `{"old":"a","city":"Évry"}`, `SELECT indexdef FROM pg_indexes WHERE tablename = '_t_1' ORDER BY 1`
	check := func() {
		t.Helper()
		v.want(collations, `old "C", city "default"`)
		table := v.client.table(tableName("t", v.number)) // with one row, all plans cost the same
		v.db.Exec(`INSERT INTO `+table+` (_id, _version, _long, old, city) SELECT n, 1, false, n, n FROM generate_series(2, 500) AS n ON CONFLICT DO NOTHING`, `ANALYZE `+table)
		v.wantIndexed(`SELECT FROM lanternist_views.t WHERE city COLLATE "C" LIKE 'ab%'`, "city", true)
		v.wantIndexed("SELECT FROM lanternist_views.t WHERE old = 'a'", "old", true)
		v.wantIndexed("SELECT FROM lanternist_views.t WHERE city = 'Évry'", "city", true)
	}
	define("[old]")
	v.asRelease(body)
	before := ask(t, v.client.pool, indexes)
	v.maintain()
	v.reindex()
	v.want(indexes, before)

	define("[old, city]")
	v.reindex()
	check()
	before = ask(t, v.client.pool, indexes)
	v.reindex()
	v.want(indexes, before)
	v.db.Exec("DROP VIEW lanternist_views.t")
	v.maintain()
	check()

	// Removing the index, and adding it again, ends the collation "C".
	for _, list := range []string{"[city]", "[old, city]"} {
		define(list)
		v.reindex()
		v.want(collations, `old "default", city "default"`)
	}
}

func TestComputedDecimalOfARelease(t *testing.T) {
	v := newChangingView(t)
	v.store = v.client.Store(tableView(t, "id integer, price numeric", "fields: {amount: {cel: row.price * 3}}\npostgres: {}"))
	const body = `{"amount":0.123456789012345678}`
	v.asRelease(body)
	v.maintain()
	v.wantRow("amount double precision 0.12345678901234568")
	v.wantLayout(false)

	v.db.Exec("CREATE VIEW public.report AS SELECT amount FROM lanternist_views.t")
	v.build(body)
	v.wantRow("amount double precision 0.12345678901234568, amount_2 numeric 0.123456789012345678")
	v.wantWarning("is rounded", "view public.report")
	v.db.Exec("DROP VIEW public.report")
	v.maintain()
	v.wantRow("amount numeric 0.123456789012345678, amount_2 numeric 0.123456789012345678")
	v.wantWarning()
}

func TestTypesOfSQLInAs(t *testing.T) {
	v := newChangingView(t)
	view := tableView(t, "id integer, price numeric, ref text", "fields: {price: {as: numeric}, ref: {as: uuid}, id: {as: none}}\npostgres: {}")
	if got := Omissions(view); len(got) != 1 || !strings.Contains(got[0].What, `no index type "uuid", so "ref"`) {
		t.Errorf("omissions: %v", got)
	}
	current := v.client.Store(view)
	v.store = copyOfStore(current)
	v.store.layout.Columns, v.store.layout.Unindexed = nil, []string{"price", "ref", "id"}
	v.build(`{"price":0.10}`)
	v.store = current
	v.store.warnings.Store(nil)
	v.maintain()
	v.wantLayout(false)
	live := liveTable{t, v.store}
	v.build(`{"price":0.10}`)
	v.wantLayout(true)
	v.wantRow("price numeric 0.10")
	v.wantWarning()
	if _, err := v.store.Searcher().Search(t.Context(), live.query("filter=price:0.1")); err != nil {
		t.Error(err)
	}
}

func TestReplacement(t *testing.T) {
	w := newSourceWorld(t, devstack.LocaleC)
	w.rebuild("")
	w.compose("ref, qty, city")
	w.reindex()
	w.db.Exec(`CREATE VIEW "Some Sales" AS SELECT ref, qty, city, lines FROM original; CREATE VIEW more AS SELECT 1 AS absent; CREATE VIEW wrong AS SELECT 1 AS ref`)
	for range 2 {
		sql, err := w.client.ReplacementSQL(t.Context(), "t", `public."Some Sales"`)
		if want := `CREATE VIEW public."Some Sales" AS SELECT
  t.ref::uuid AS ref,
  t.qty::integer AS qty, -- no index serves a condition on this conversion
  t.city,
  (SELECT lines FROM json_to_record(t.document) AS d (lines jsonb)) AS lines
FROM "lanternist_views"."t" AS t;
`; sql != want || err != nil {
			t.Fatalf("%v:\n%s", err, sql)
		}
		w.db.Exec(`DROP VIEW "Some Sales"`, sql)
		w.wantIndexed(`SELECT FROM "Some Sales" WHERE ref = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'`, "ref", true)
		w.wantIndexed(`SELECT FROM "Some Sales" WHERE city = 'ab'`, "city", true)
		w.wantIndexed(`SELECT FROM "Some Sales" WHERE qty = 1`, "qty", false)
		w.rebuild("ref, qty, city")
	}
	r, err := w.store.liveRecord(t.Context())
	succeeds(t, err)
	if create, drop, err := w.client.indexChanges(t.Context(), r); len(create)+len(drop) > 0 || err != nil {
		t.Errorf("the indexes are not recognized: %q, %q, %v", create, drop, err)
	}
	for original, want := range map[string]string{
		"public.more": `no field for the column "absent"`, "public.wrong": `"ref" cannot be read as integer`, "more": "name it with its schema",
	} {
		if _, err := w.client.ReplacementSQL(t.Context(), "t", original); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", original, err)
		}
	}
}

func TestReplacementWithNULInJSON(t *testing.T) {
	db := devstack.Postgres(t)
	v := &changingView{t: t, db: db, client: testClient(t, func(cfg *Config) { cfg.URL = db.URL() })}
	v.define("{j: , tags: }", "j json", "tags text[]")
	v.build(`{"j":["\u0000\u0000","\\u0000","\\\u0000"],"tags":["b","a"]}`)
	db.Exec("CREATE VIEW original AS SELECT NULL::json AS j, NULL::text[] AS tags")
	sql, err := v.client.ReplacementSQL(t.Context(), "t", "public.original")
	succeeds(t, err)
	db.Exec("DROP VIEW original", sql)
	if got, want := ask(t, v.client.pool, "SELECT j::text, tags::text FROM public.original"), `["\ufffd\ufffd","\\u0000","\\\ufffd"]|{b,a}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
