package check

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sizedDatabase(t *testing.T, sql ...string) *devstack.Database {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	db := devstack.Postgres(t)
	db.Exec(sql...)
	return db
}

// request has all tables, and views in Postgres. Columns named unused are not used.
func request(t *testing.T, db *devstack.Database, excluded []string, definitions ...string) SizingRequest {
	req := SizingRequest{
		Source: cdc.Config{URL: db.URL(), Tables: []string{"*.*"}, ExcludeColumns: excluded}, SinksOf: sinks.Names{sinks.Postgres}.Of,
		IsUsed: func(_ *row.Schema, column string) bool { return column != "unused" },
	}
	var err error
	req.Tables, err = cdc.LoadConfigured(t.Context(), db.Conn(t.Context()), req.Source)
	must(t, err)
	for _, text := range definitions {
		defs, err := views.Parse("v.yaml", []byte("{view: v, search: {}, "+text+"}"))
		must(t, err)
		compiled, err := views.Compile(defs, req.Tables)
		must(t, err)
		req.Views = append(req.Views, compiled...)
	}
	return req
}

func estimate(t *testing.T, req SizingRequest) *Estimate {
	t.Helper()
	e := EstimateCost(t.Context(), req)
	if text, _ := json.Marshal(e); strings.Contains(string(text), `"error"`) {
		t.Fatal(e.Text())
	}
	return e
}

func wantAbout(t *testing.T, what string, got, want int64) {
	t.Helper()
	if 2*got > 3*want || 3*got < 2*want {
		t.Errorf("%s: %d, want about %d", what, got, want)
	}
}

func TestNumbersOfDocuments(t *testing.T) {
	db := sizedDatabase(t, `CREATE TABLE empty (id int PRIMARY KEY); CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id);
		CREATE TABLE emptied (id int PRIMARY KEY); INSERT INTO emptied VALUES (1); ANALYZE emptied; DELETE FROM emptied;
		CREATE TABLE sales (id int PRIMARY KEY, basket int, shop int);
		INSERT INTO sales SELECT n, n / 4, n % 7 FROM generate_series(1, 80000) n; CREATE INDEX ON sales (basket); ANALYZE sales`,
		`DO $$ BEGIN FOR n IN 1..60 LOOP EXECUTE format('CREATE SCHEMA t%s; CREATE TABLE t%1$s.notes (id int PRIMARY KEY);
			INSERT INTO t%1$s.notes SELECT generate_series(1, %1$s * 20)', n); END LOOP; END $$`)
	cases := map[string]int64{
		"from: empty, fields: [id]":                                       0,
		"from: parts, fields: [id]":                                       0,
		"from: emptied, fields: [id]":                                     0,
		"from: sales, fields: [id, shop], cache: {lookups: [shop]}":       80000,
		"from: sales, fields: [id], where: row.shop == 0":                 80000 / 7,
		"from: sales, group_by: {shop: }, fields: {n: {count: rows}}":     7,
		"from: sales, group_by: {basket: }, fields: {n: {count: rows}}":   20000,
		"from: notes, schemas: {like: 't*', field: tenant}, fields: [id]": 36600,

		"union: {a: {from: t50.notes, fields: [id]}, b: {from: t60.notes, fields: [id]}}": 2200,
	}
	for definition, want := range cases {
		e := estimate(t, request(t, db, nil, definition))
		wantAbout(t, definition, e.Views[0].Documents, want)
		wantAbout(t, "rows", e.Rows, 80000+36600)
	}
}

func TestViewWithAFormerName(t *testing.T) {
	req := request(t, sizedDatabase(t, `CREATE TABLE fresh (id int PRIMARY KEY)`), nil)
	defs, err := views.Parse("v.yaml", []byte("{view: v, search: {}, from: old, fields: [id]}"))
	must(t, err)
	defs[0] = defs[0].After(views.Precedent{Names: views.Names{"public.old": {Last: "public.fresh"}}})
	req.Views, err = views.Compile(defs, req.Tables)
	must(t, err)
	if text := EstimateCost(t.Context(), req).Text(); !strings.Contains(text, "correct the file") {
		t.Error(text)
	}
}

func TestColumnsInTOAST(t *testing.T) {
	const size = 300 * 32000
	db := sizedDatabase(t, `CREATE TABLE files (id int PRIMARY KEY, unused text);
		INSERT INTO files SELECT n, (SELECT string_agg(md5(n || '.' || i), '') FROM generate_series(1, 1000) i) FROM generate_series(1, 300) n`)
	e := &estimator{SizingRequest: request(t, db, nil), tables: map[uint32]*table{}}
	all, err := e.run(t.Context())
	must(t, err)
	wantAbout(t, "all columns", all.All.MirrorBytes, size)
	wantAbout(t, "bytes that were read", int64(len(e.bySize[0].Rows))*32000, 2<<20)
	without := estimate(t, request(t, db, []string{"public.files.unused"}))
	wantAbout(t, "used columns", all.Used.MirrorBytes, without.All.MirrorBytes)
	if without.All.MirrorBytes > size/100 {
		t.Errorf("the excluded column is counted:\n%s", without.Text())
	}

	e.bySize[0].changes, e.bySize[0].updates = 600, 300
	cost, err := e.cost(func(*row.Schema, string) bool { return true }, 3, 0)
	must(t, err)
	wantAbout(t, "journal of a day, after an insert and an update of each row in three days", *cost.JournalBytesPerDay, size)
}

func TestLockedTable(t *testing.T) {
	db := sizedDatabase(t, "CREATE TABLE notes (id int PRIMARY KEY)")
	req := request(t, db, nil)
	_, err := db.Conn(t.Context()).Exec(t.Context(), "BEGIN; LOCK notes")
	must(t, err)
	if text := EstimateCost(t.Context(), req).Text(); !strings.HasPrefix(text, "No estimate") || !strings.Contains(text, "lock timeout") {
		t.Error(text)
	}
}

func TestText(t *testing.T) {
	e := Estimate{
		Rows: 2000, SourceBytes: 3 << 30, CountedSince: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC),
		Used:  &Cost{MirrorBytes: 1 << 30, JournalBytesPerDay: new(int64(5 << 20)), LoadSeconds: 10000},
		Views: []ViewSize{{Name: "a", Documents: 9, Bytes: map[string]int64{"cache": 2048}, Rough: true}, {Name: "b", Error: "locked"}},
	}
	const want = `Estimate for 2,000 rows, 3.0 GiB in the source
  mirror      1.0 GiB
  a.cache     2.0 KiB for 9 documents (rough)
  b           unknown: locked
  journal     empty after the first load; then 5.0 MiB a day, by the changes since 2026-03-01
  first load  about 3 hours on two cores
`
	if got := e.Text(); got != want {
		t.Error(got)
	}
}

func TestOutdatedStatisticsAreNotBelieved(t *testing.T) {
	db := sizedDatabase(t, `CREATE TABLE notes (id int PRIMARY KEY, title text) WITH (autovacuum_enabled = off)`,
		`INSERT INTO notes SELECT n, repeat('x', 200) FROM generate_series(1, 20000) n`, `ANALYZE notes`, `DELETE FROM notes WHERE id % 10 > 0`)
	wantAbout(t, "rows", estimate(t, request(t, db, nil)).Rows, 2000)
}

func TestUnusedColumnsAreNotRead(t *testing.T) {
	db := sizedDatabase(t, `CREATE TABLE notes (id int PRIMARY KEY, title text, unused text); INSERT INTO notes VALUES (1, 'shown', 'private')`)
	e := &estimator{SizingRequest: request(t, db, nil), tables: map[uint32]*table{}}
	e.OnlyUsed = true
	_, err := e.run(t.Context())
	must(t, err)
	if read := string(e.bySize[0].Rows[0]); strings.Contains(read, "private") || !strings.Contains(read, "shown") {
		t.Errorf("the sample is %q", read)
	}
}

func TestCostOfContains(t *testing.T) {
	db := sizedDatabase(t, `CREATE TABLE users (id int PRIMARY KEY, email text);
		INSERT INTO users SELECT n, left(md5(n::text), 12) || '@example.com' FROM generate_series(1, 5000) n`)
	const definition = "from: users, fields: [id, email], text: {}"
	req := request(t, db, nil, definition, definition+", contains: [email]")
	req.SinksOf = func(*views.View) []string { return []string{sinks.Postgres, sinks.Search} }
	e := estimate(t, req)
	for sink, without := range e.Views[0].Bytes {
		if cost := e.Views[1].ContainsBytes[sink]; cost < 5000*24 {
			t.Errorf("contains costs %d bytes in %s", cost, sink)
		}
		wantAbout(t, "the rest in "+sink, e.Views[1].Bytes[sink]-e.Views[1].ContainsBytes[sink], without)
	}
	if strings.Count(e.Text(), "for contains") != 2 {
		t.Error(e.Text())
	}
}
