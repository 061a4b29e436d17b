package postgres

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views/query"
)

// changingView is the view t, whose definition and table a test changes.
type changingView struct {
	t      *testing.T
	db     *devstack.Database
	client *Client
	store  *Store
	number int // of the newest generation
}

func newChangingView(t *testing.T) *changingView {
	db := devstack.Postgres(t)
	return &changingView{t: t, db: db, client: testClient(t, func(cfg *Config) { cfg.URL = db.URL() })}
}

var classOfType = map[string]row.Class{
	sqlSmallint: row.Int, sqlInteger: row.Int, sqlBigint: row.Int, sqlNumeric: row.Numeric, sqlFloat: row.Float, sqlText: row.String,
	sqlBool: row.Bool, sqlDate: row.Date, sqlTimestamp: row.Timestamp, sqlTimestampTZ: row.TimestampTZ,
}

// define sets the view's fields, and the columns of its table besides id, each as "name type".
func (v *changingView) define(fields string, columns ...string) {
	v.t.Helper()
	schema := &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "t", Key: []int{0}, Identity: 'd'}
	for _, column := range append([]string{"id integer"}, columns...) {
		name, typ, _ := strings.Cut(column, " ")
		schema.Columns = append(schema.Columns, sinktest.Column(name, typ, classOfType[typ]))
	}
	view := sinktest.Compile(v.t, "view: t\nfrom: public.t\npostgres:\nfields: "+fields, schema)
	if v.store == nil {
		v.store = v.client.Store(view)
	}
	v.store = v.store.Redefined(view)
}

// build promotes a new generation with one document.
func (v *changingView) build(body string) {
	v.t.Helper()
	v.number++
	createdWith(v.t, v.store, v.number, "1", body)
	promote(v.t, v.store, v.number)
}

func (v *changingView) maintain() {
	v.t.Helper()
	if err := v.store.Maintain(v.t.Context(), func(sink.Info) error { return nil }); err != nil {
		v.t.Fatal(err)
	}
}

func (v *changingView) want(sql, want string) {
	v.t.Helper()
	if got := ask(v.t, v.client.pool, sql); got != want {
		v.t.Errorf("%s:\n got %s\nwant %s", sql, got, want)
	}
}

// wantRow compares the columns of fields, each as "name type value".
func (v *changingView) wantRow(want string) {
	v.t.Helper()
	v.want(`SELECT string_agg(concat_ws(' ', attname, format_type(atttypid, atttypmod), to_json(t) -> attname), ', ' ORDER BY attnum)
		FROM pg_attribute, lanternist_views.t WHERE attrelid = 'lanternist_views.t'::regclass AND attnum > 3`, want)
}

func (v *changingView) wantWarning(texts ...string) {
	v.t.Helper()
	got := strings.Join(v.store.Warnings(), "\n")
	for _, text := range texts {
		if !strings.Contains(got, text) {
			v.t.Errorf("the warnings lack %q: %s", text, got)
		}
	}
	if len(texts) == 0 && got != "" {
		v.t.Errorf("warnings: %s", got)
	}
}

// asOlderVersion makes the live generation and its SQL view what a release without stored paths has left: format 1,
// qty as an integer, and a SQL view with the given columns.
func (v *changingView) asOlderVersion(qtyType, columns string) {
	v.db.Exec(`DROP VIEW lanternist_views.t`, `ALTER TABLE lanternist_views._t_1 ALTER qty TYPE `+qtyType,
		`UPDATE lanternist_views._generations SET layout = replace(((layout::jsonb - 'sql_view') || '{"format": 1}')::text, 'bigint', '`+qtyType+`')::json`,
		`CREATE VIEW lanternist_views.t AS SELECT _id, _version, _doc AS document, `+columns+` FROM lanternist_views._t_1 WHERE _deleted IS NULL`)
	v.store.warnings.Store(nil)
}

func TestSQLViewKeepsItsPropertiesWhenATypeChanges(t *testing.T) {
	v := newChangingView(t)
	reader, owner, unwanted := v.db.Name()+"_reader", v.db.Name()+"_owner", v.db.Name()+"_unwanted"
	roles := reader + ", " + owner + ", " + unwanted
	v.db.Exec("CREATE ROLE " + reader + "; CREATE ROLE " + owner + " SUPERUSER; CREATE ROLE " + unwanted)
	t.Cleanup(func() { v.db.Exec("DROP OWNED BY "+roles+" CASCADE", "DROP ROLE "+roles) })
	v.define("{qty: , note: }", "qty integer", "note text")
	v.build(`{"qty":2,"note":"red"}`)
	v.db.Exec(`ALTER VIEW lanternist_views.t OWNER TO ` + owner + `; ALTER VIEW lanternist_views.t SET (security_barrier);
		GRANT SELECT ON lanternist_views.t TO ` + reader + ` WITH GRANT OPTION; GRANT SELECT (qty) ON lanternist_views.t TO PUBLIC;
		COMMENT ON VIEW lanternist_views.t IS 'it''s \ ours'; COMMENT ON COLUMN lanternist_views.t.qty IS 'pieces';
		ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO ` + unwanted)
	const properties = `SELECT concat_ws(' ', relowner::regrole, ARRAY(SELECT unnest(relacl)::text ORDER BY 1), reloptions, obj_description(oid),
		col_description(oid, 4), attacl) FROM pg_class JOIN pg_attribute ON attrelid = oid AND attname = 'qty' WHERE oid = 'lanternist_views.t'::regclass`
	before := ask(t, v.client.pool, properties)

	v.define("{qty: , city: }", "qty bigint", "city text")
	v.build(`{"qty":5000000000,"city":"Oslo"}`)
	v.wantRow(`qty bigint 5000000000, note text null, city text "Oslo"`)
	v.want(properties, before)

	v.define("{qty: , city: }", "qty numeric", "city text")
	v.build(`{"qty":2.5,"city":"Oslo"}`)
	v.wantRow(`qty numeric 2.5, note text null, city text "Oslo"`)
	v.want(properties, before)

	promote(t, v.store, 1)
	v.wantRow(`qty bigint 2, note text "red", city text null`)
	v.want(properties, before)
	v.wantWarning()
}

func TestSQLViewWithDependents(t *testing.T) {
	v := newChangingView(t)
	v.define("{qty: }", "qty integer")
	v.build(`{"qty":2}`)
	v.db.Exec("CREATE VIEW public.report AS SELECT sum(qty)::text FROM lanternist_views.t")
	const report = "SELECT * FROM public.report"

	v.define("{qty: }", "qty bigint")
	v.build(`{"qty":5000000000}`)
	v.want(report, "5000000000")
	v.wantWarning()

	v.define("{qty: }", "qty numeric")
	v.build(`{"qty":7.0}`)
	v.want(report, "7")
	v.build(`{"qty":7.5}`)
	v.maintain()
	v.wantRow(`qty bigint null, qty_2 numeric 7.5`)
	v.wantWarning("column qty of lanternist_views.t", "column qty_2", "view public.report")

	// What users have built on the SQL view is not dropped with it.
	if err := v.store.Drop(t.Context()); sink.Class(err) != sink.Fatal || !strings.Contains(err.Error(), "view public.report depends on view") {
		t.Errorf("drop a view that another one uses: %v", err)
	}
	v.db.Exec("DROP VIEW public.report")
	v.maintain()
	v.wantRow(`qty numeric 7.5, qty_2 numeric 7.5`)
	v.wantWarning()
}

func TestSQLViewOfAnOlderVersion(t *testing.T) {
	t.Run("dump of a release", func(t *testing.T) {
		dump, err := os.ReadFile("testdata/format1.sql")
		if err != nil {
			t.Fatal(err)
		}
		v := newChangingView(t)
		v.db.Exec(string(dump), "CREATE VIEW public.report AS SELECT * FROM lanternist_views.orders")
		v.store, v.number = v.client.Store(sinktest.Shop(t, "postgres: {indexes: [id]}", "cache: {lookups: [status]}")), 1
		const definition = "SELECT pg_get_viewdef('lanternist_views.orders')"
		wantDefinition := ask(t, v.client.pool, definition)
		if err := v.store.Maintain(t.Context(), func(sink.Info) error { return query.ErrUpgrading }); err != nil {
			t.Fatal(err)
		}
		v.want(definition, wantDefinition)
		v.build(`{"id":9,"customer":{"name":"Ada"},"items":[{"qty":2},{"qty":3}]}`)
		v.want("SELECT id::text, customer_name, items_qty::text FROM public.report", "9|Ada|{2,3}")
		v.wantWarning()
	})
	t.Run("integers", func(t *testing.T) {
		v := newChangingView(t)
		v.define("{qty: }", "qty integer")
		v.build(`{"qty":2}`)
		v.asOlderVersion("integer", "qty")
		v.db.Exec("CREATE VIEW public.report AS SELECT sum(qty)::text FROM lanternist_views.t")
		v.maintain()
		v.build(`{"qty":3}`)
		v.wantRow(`qty integer 3`)
		v.wantWarning()

		v.define("{qty: }", "qty bigint")
		v.build(`{"qty":4}`)
		v.want("SELECT * FROM public.report", "4")
		v.build(`{"qty":5000000000}`)
		v.wantRow(`qty integer null, qty_2 bigint 5000000000`)
		v.wantWarning("column qty_2", "view public.report")

		promote(t, v.store, 1)
		v.wantRow(`qty integer 2, qty_2 bigint 2`)
		v.wantWarning()
	})
	t.Run("numbered columns", func(t *testing.T) {
		v := newChangingView(t)
		v.define("{qty: , qty_2: }", "qty bigint", "qty_2 bigint")
		v.build(`{"qty":1,"qty_2":2}`)
		v.asOlderVersion("bigint", "NULL::integer AS qty, qty AS qty_2, qty_2 AS qty_2_2")
		v.maintain()
		v.wantRow(`qty bigint 1, qty_2 bigint 1, qty_2_2 bigint 2`)
		v.build(`{"qty":3,"qty_2":4}`)
		v.wantRow(`qty bigint 3, qty_2 bigint 3, qty_2_2 bigint 4`)
	})
}

func TestSQLColumnStaysWithItsPath(t *testing.T) {
	v := newChangingView(t)
	columns := []string{"name text", "customer_name text", "address text", "address_2 text"}
	const customer = "customer: {one: public.t, on: {id: id}, fields: {name: }}"
	v.define("{"+customer+", address_2: }", columns...)
	v.build(`{"customer":{"name":"joined"},"address_2":"second"}`)
	v.define("{customer_name: , "+customer+", address: }", columns...)
	v.build(`{"customer_name":"root","customer":{"name":"joined"},"address":"first"}`)
	v.wantRow(`customer_name text "joined", address_2 text null, customer_name_2 text "root", address text "first"`)

	// A SQL view that was dropped returns with the same names, and without the columns of removed fields.
	v.db.Exec("DROP VIEW lanternist_views.t")
	if err := v.store.Maintain(t.Context(), func(sink.Info) error { return projectors.ErrForeign }); err != nil {
		t.Fatal(err)
	}
	v.want("SELECT to_regclass('lanternist_views.t')::text", "null")
	v.maintain()
	v.wantRow(`customer_name text "joined", customer_name_2 text "root", address text "first"`)

	v.db.Exec("ALTER VIEW lanternist_views.t RENAME customer_name_2 TO own_name")
	promote(t, v.store, 1)
	promote(t, v.store, 2)
	v.wantRow(`customer_name text "joined", own_name text "root", address text "first", address_2 text null`)
}

func TestSQLViewOfAUserIsLeftAlone(t *testing.T) {
	v := newChangingView(t)
	v.define("{id: }")
	v.build(`{"id":1}`)
	v.db.Exec("DROP VIEW lanternist_views.t; CREATE VIEW lanternist_views.t AS SELECT 'theirs' AS whose")
	if err := v.store.Promote(t.Context(), 1); sink.Hint(err) != hintWrongObject {
		t.Errorf("promotion: %v", err)
	}
	if err := v.store.Maintain(t.Context(), func(sink.Info) error { return nil }); sink.Hint(err) != hintWrongObject {
		t.Errorf("maintenance: %v", err)
	}
	v.wantWarning("was not made by Lanternist")
	if err := v.store.Drop(t.Context()); err != nil {
		t.Error(err)
	}
	v.want("SELECT whose FROM lanternist_views.t", "theirs")
}

// Test suites of applications truncate every table. The runner then begins with generation 1 again.
func TestAllTablesAreTruncated(t *testing.T) {
	v := newChangingView(t)
	v.define("{id: }")
	truncate := func() {
		v.db.Exec("TRUNCATE " + ask(t, v.client.pool, "SELECT string_agg('lanternist_views.' || tablename, ', ') FROM pg_tables WHERE schemaname = 'lanternist_views'"))
		v.number = 0
	}
	v.build(`{"id":1}`)
	v.db.Exec("CREATE VIEW public.report AS SELECT id::text FROM lanternist_views.t")
	truncate()
	v.build(`{"id":2}`)
	v.want("SELECT * FROM public.report", "2")
	v.build(`{"id":3}`)
	truncate()
	v.build(`{"id":4}`)
	v.want("SELECT * FROM public.report", "4")
	v.want(`SELECT tablename::text FROM pg_tables WHERE tablename LIKE '\_t\_%' ORDER BY 1`, "_t_1\n_t_1_words")

	truncate()
	v.db.Exec("DROP VIEW public.report")
	if err := errors.Join(v.store.Drop(t.Context()), v.client.DropSchema(t.Context())); err != nil {
		t.Error(err)
	}
}

func TestTableOfTheLiveGenerationIsDropped(t *testing.T) {
	v := newChangingView(t)
	v.define("{id: }")
	v.build(`{"id":1}`)
	v.db.Exec("DROP TABLE lanternist_views._t_1 CASCADE")
	g, err := v.store.Open(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = g.Checkpoint(t.Context())
	for _, err := range []error{err, v.store.Prepare(t.Context(), 1), v.store.Promote(t.Context(), 1)} {
		if !errors.Is(err, sink.ErrLost) {
			t.Errorf("a generation without its table: %v", err)
		}
	}
	v.build(`{"id":2}`)
	v.wantRow("id bigint 2")
}
