package preview_test

import (
	"testing"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/preview"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

const shop = `CREATE TABLE orders (id int PRIMARY KEY, qty int, day date, secret text);
	CREATE TABLE lines (order_id int, n int, PRIMARY KEY (order_id, n)) PARTITION BY RANGE (n);
	CREATE TABLE all_lines PARTITION OF lines DEFAULT;
	CREATE TABLE old_orders () INHERITS (orders);
	INSERT INTO orders VALUES (1, 5, '2026-01-01'), (2, 0, '2026-01-02'), (3, -1, '2026-01-02');
	INSERT INTO old_orders VALUES (9);
	INSERT INTO lines VALUES (1, 1), (1, 2)`

const (
	withLines  = "from: orders\nfields: {qty: , lines: {many: lines, on: {order_id: id}, value: n}}"
	firstOrder = `{"qty":5,"lines":[1,2]}`
)

func TestMissing(t *testing.T) {
	db := database(t)
	db.Exec(shop)
	const (
		orders = "from: orders\nfields: {part: {cel: 10 / row.qty}}\nwhere: row.qty >= 0"
		days   = "from: orders\ngroup_by: {day: }\nrows: {where: row.qty > 0}\nfields: {n: {count: rows}}\nwhere: doc.n > 1"
		union  = "union:\n  order: {from: orders, fields: [id], where: row.id > 1}\n  line: {from: lines, fields: [n]}"
	)
	for _, c := range []struct{ view, id, want string }{
		{orders, "01", `{"part":2}`},
		{orders, "", `{"part":2}expression_failed`},
		{orders, "2", "expression_failed: expression failed: v.yaml:2: field part: division by zero"},
		{orders, "3", "excluded: v.yaml:3: where excludes it: row.qty >= 0"},
		{orders, "9", `no_row: public.orders has no row with id = "9"`},
		{orders, "1' OR true", `invalid_id: id: "1' OR true" is not a value of type integer, such as '7'; an id has the form <id>`},
		{days, "2026-01-01", "excluded: v.yaml:5: where excludes it"},
		{days, "2026-01-02", "empty_group: the group is empty: v.yaml:3: where of rows excludes all its rows"},
		{days, "%N", "empty_group: the group is empty: public.orders has no row with day = null"},
		{days, "today", "such as '2026-01-31'; an id has the form <day>"},
		{union, "order:1", "excluded: v.yaml:2: where"},
		{union, "line:1", "an id has the form order:<id>, line:<order_id>:<n>"},
		{union, "line:1:3", `no_row: public.lines has no row with order_id = "1" and n = "3"`},
	} {
		expect(t, request(db.URL(), c.view), c.id, c.want)
	}
}

// TestLeastRights uses a server without logical replication, and its standby.
func TestLeastRights(t *testing.T) {
	needServices(t)
	server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"wal_level": "replica"}})
	db := server.Database()
	db.Exec(shop, "REVOKE ALL ON SCHEMA public FROM public; ALTER TABLE lines ENABLE ROW LEVEL SECURITY; CREATE PUBLICATION p FOR TABLE orders")
	db.Exec("CREATE ROLE reader LOGIN PASSWORD 'test'")
	req := request(asReader(t, db), withLines)
	req.Source.Publication, req.Source.ExcludeColumns = "p", []string{"public.orders.secret"}
	fixes := []string{"GRANT USAGE ON SCHEMA public TO reader", "GRANT SELECT (id, qty) ON public.orders TO reader",
		"GRANT SELECT (order_id, n) ON public.lines TO reader", "ALTER ROLE reader BYPASSRLS"}
	expect(t, req, "1", fixes...)
	db.Exec(fixes...)
	expect(t, req, "1", firstOrder)
	req.Source.URL = asReader(t, db.Same(server.Standby(t)))
	expect(t, req, "", firstOrder)

	req.Compile = request("", "from: orders\nfields: [secret]").Compile
	expect(t, req, "1", `v.yaml:2: column "secret" of public.orders is in source.exclude_columns`)
}

// TestSnapshot changes tables after the snapshot has begun, and before they are read.
func TestSnapshot(t *testing.T) {
	db := database(t)
	db.Exec(shop)
	meanwhile := func(sql string) preview.Request {
		req := request(db.URL(), withLines)
		compile := req.Compile
		req.Compile = func(tables []*row.Schema) (*views.View, error) {
			db.Exec(sql)
			return compile(tables)
		}
		return req
	}
	expect(t, meanwhile("UPDATE orders SET qty = 6; DELETE FROM lines"), "1", firstOrder)
	expect(t, meanwhile("TRUNCATE lines"), "1", "public.lines: table was rewritten")
	expect(t, meanwhile("ALTER TABLE lines RENAME TO former; CREATE TABLE lines (LIKE former INCLUDING ALL)"), "1", "public.lines: table was rewritten")

	if _, err := db.Conn(t.Context()).Exec(t.Context(), "BEGIN; LOCK lines"); err != nil {
		t.Fatal(err)
	}
	req := request(db.URL(), withLines)
	req.Limits.Time = time.Second
	expect(t, req, "1", "a preview may take 1s")
}

// TestLimits reads a table that is far larger than the limits, so only a query by an index can succeed.
func TestLimits(t *testing.T) {
	db := database(t)
	db.Exec(`CREATE EXTENSION citext; CREATE COLLATION anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
		CREATE TABLE big AS SELECT i id, i plain, 1 same, ('Mail' || i)::citext mail, 'Name' || i AS name, text 'a' COLLATE anycase AS folded, ARRAY[i] tags,
			jsonb_build_object('k', i) meta, timestamptz '2000-01-01' + i * interval '1 day' AS at FROM generate_series(1, 20000) i;
		ALTER TABLE big ADD PRIMARY KEY (id); CREATE INDEX ON big (mail); CREATE INDEX ON big (lower(name)); CREATE INDEX ON big (at);
		CREATE INDEX ON big ((meta #>> '{k}')); ANALYZE big`)
	joined := func(on string) preview.Request {
		req := request(db.URL(), "from: big\nfields: {b: {many: big, on: {"+on+"}, value: id}}")
		req.Limits.Rows, req.Limits.Scan, req.Count = 100, 5000, 2
		return req
	}
	for _, on := range []string{"id: each(tags)", "mail: mail", "lower(name): lower(name)", "day(at): day(at)", `"json(meta, k)": text(id)`} {
		expect(t, joined(on), "777", `{"b":[777]}`)
	}
	expect(t, joined("id: id"), "", `{"b":[1]}{"b":[2]}`)
	expect(t, joined("plain: id"), "777", "find rows by plain: this scans about 20,000 rows of public.big, and a preview may scan 5,000")
	expect(t, joined("name: folded"), "777", "reads all of about 20,000 rows of public.big, and a preview may read 100")

	req := joined("same: same")
	req.Limits.Scan = preview.DefaultLimits.Scan
	expect(t, req, "777", "a preview may read 100 rows")
	req.Limits.Rows, req.Limits.Bytes = preview.DefaultLimits.Rows, 1000
	expect(t, req, "777", "a preview may read 1,000,000 rows and ")

	// The whole table takes the place of a scan for each document.
	compare(t, db.Conn(t.Context()), request(db.URL(), "from: big\nfields: {b: {one: big, on: {each(tags): id}, value: id}}"),
		"SELECT id::text, json_build_object('b', id)::text FROM big WHERE id <= 10000")
}
