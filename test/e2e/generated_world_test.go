package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// hostileSettings are settings of a database or role that change the text of a value or the result of a query, or that end
// a connection.
var hostileSettings = slices.Concat(oddSettings, []string{
	"extra_float_digits = 0", "DateStyle = 'German'", "IntervalStyle = 'iso_8601'", "TimeZone = 'Pacific/Chatham'", "search_path = ''",
	"standard_conforming_strings = off", "backslash_quote = off", "array_nulls = off", "transform_null_equals = on", "xmlbinary = 'hex'",
	"default_text_search_config = 'pg_catalog.german'", "gin_fuzzy_search_limit = 1", "enable_seqscan = off", "enable_sort = off",
	"enable_nestloop = off", "plan_cache_mode = 'force_generic_plan'", "parallel_setup_cost = 0", "min_parallel_table_scan_size = 0",
	"default_transaction_isolation = 'serializable'", "synchronous_commit = off", "row_security = off",
	"statement_timeout = '2s'", "lock_timeout = '1ms'", "idle_in_transaction_session_timeout = '100ms'", "idle_session_timeout = '1s'",
})

// generatedWorld is a database with generated tables, and two deployments of the same views: one on Postgres alone, and one
// on Elasticsearch.
type generatedWorld struct {
	t            *testing.T
	random       *rand.Rand
	schema       *generatedSchema
	catalogue    *generatedCatalogue
	source, sink *pgx.Conn // opened before the settings were changed
	latin1       bool      // the encoding of the source
	postgres     *installation
	search       *installation
	sqlColumns   map[string][]string // by field, the columns of the SQL view that have its values
	nextItem     int
}

// generatedRows is the number of rows that the root table begins with.
const generatedRows = 24

func newGeneratedWorld(t *testing.T, r *rand.Rand) *generatedWorld {
	w := &generatedWorld{t: t, random: r, latin1: r.IntN(8) == 0}
	sink := devstack.Postgres(t)
	source := sink
	if w.latin1 {
		source = devstack.Postgres(t, devstack.Encoding("LATIN1"))
	}
	w.source, w.sink = source.Conn(t.Context()), sink.Conn(t.Context())
	w.exec(`SET client_encoding = 'UTF8'`)
	w.schema = newSchema(r, func(name string) bool { return w.encodable(name) == name })
	w.createTables()
	for id := range 5 {
		w.insert(w.schema.owner, id, 0)
	}
	for id := range generatedRows / 2 {
		w.insertRoot(id)
	}
	w.catalogue = newCatalogue(w)
	sinkURL, pooler := sink.URL(), oneOf(r, "", "", "session", "transaction")
	if pooler != "" {
		sinkURL = devstack.PgBouncer(t, sinkURL, pooler)
	}
	t.Logf("LATIN1: %t, pooler: %q, settings: %s", w.latin1, pooler, w.changeSettings(source, sink))
	cluster := devstack.Elasticsearch(t)
	w.postgres = w.install(source, "p", `postgres: {url: "${SINK_URL}", connections: 4}`)
	w.postgres.environment = append(w.postgres.environment, "SINK_URL="+sinkURL)
	w.search = w.install(source, "s", fmt.Sprintf("elasticsearch: {url: %q, prefix: %q}", cluster.URL(), cluster.Prefix()))
	w.writeViews()
	return w
}

// changeSettings applies some hostile settings to the databases or to their role, and returns them.
func (w *generatedWorld) changeSettings(databases ...*devstack.Database) string {
	var chosen []string
	for _, i := range w.random.Perm(len(hostileSettings))[:oneOf(w.random, 0, 3, 10, len(hostileSettings))] {
		chosen = append(chosen, hostileSettings[i])
		of := oneOf(w.random, "DATABASE ", "ROLE CURRENT_USER IN DATABASE ")
		for _, d := range databases {
			w.exec("ALTER " + of + d.Name() + " SET " + hostileSettings[i])
		}
	}
	return strings.Join(chosen, "; ")
}

// install writes the configuration of a deployment with one sink.
func (w *generatedWorld) install(source *devstack.Database, suffix, sink string) *installation {
	address := harness.Address(w.t)
	in := &installation{t: w.t, dir: w.t.TempDir(), base: "http://" + address, database: source}
	in.environment = append(os.Environ(), "DATABASE_URL="+source.URL())
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %s, publication: %[1]s, tables: [public.*]}
http: {listen: %q, read_timeout: 60s}
projectors: {backoff_max: 1s}
views: [views/*.yaml]
%s
`, source.Name()+suffix, address, sink))
	return in
}

func (w *generatedWorld) writeViews() {
	for _, in := range []*installation{w.postgres, w.search} {
		in.write("views/generated.yaml", w.schema.view(in == w.postgres))
		in.write("views/catalogue.yaml", w.catalogue.view())
	}
}

func (w *generatedWorld) exec(sql string, args ...any) {
	w.t.Helper()
	if _, err := w.source.Exec(w.t.Context(), sql, append([]any{pgx.QueryExecModeExec}, args...)...); err != nil {
		w.t.Fatalf("%.300s: %v", sql, err)
	}
}

// token returns a position after all writes.
func (w *generatedWorld) token() (lsn string) {
	check(w.t, w.source.QueryRow(w.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&lsn))
	return lsn
}

// encodable replaces the characters that the source's encoding lacks.
func (w *generatedWorld) encodable(text string) string {
	return strings.Map(func(c rune) rune {
		if w.latin1 && c > 0xff {
			return 'ø'
		}
		return c
	}, text)
}

func sqlName(name string) string { return pgx.Identifier{name}.Sanitize() }

func (w *generatedWorld) createTables() {
	for _, sql := range valueTypes {
		w.exec(sql)
	}
	w.exec("CREATE EXTENSION hstore")
	w.exec("CREATE SEQUENCE every") // a value of regclass
	for _, table := range w.schema.tables() {
		columns := []string{`"#id" int PRIMARY KEY`, `"#root" int`, `"#owner" int`}
		for _, f := range table.fields {
			columns = append(columns, sqlName(f.column)+" "+f.sql)
			w.chooseValues(f)
		}
		w.exec("CREATE TABLE " + sqlName(table.name) + " (" + strings.Join(columns, ", ") + ")")
	}
}

// chooseValues generates the values of a column. It leaves out those that Postgres refuses, such as an escape in JSON for a
// character that the encoding lacks.
func (w *generatedWorld) chooseValues(f *generatedField) {
	for range 8 {
		value := w.encodable(f.generate(w.random))
		_, err := w.source.Exec(w.t.Context(), "SELECT $1::text::"+f.sql, pgx.QueryExecModeExec, value)
		if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && strings.HasPrefix(refusal.Code, "22") {
			continue
		}
		check(w.t, err)
		f.values = append(f.values, value)
	}
}

// insert writes a row with random values. It replaces the row with the same id.
func (w *generatedWorld) insert(table *generatedTable, id, root int) {
	values, args := []string{fmt.Sprintf("%d, %d, %d", id, root, w.random.IntN(6))}, []any{}
	for _, f := range table.fields {
		var value *string
		if len(f.values) > 0 && w.random.IntN(5) > 0 {
			value = new(oneOf(w.random, f.values...))
		}
		args = append(args, value)
		values = append(values, fmt.Sprintf("$%d::text::%s", len(args), f.sql))
	}
	w.exec(fmt.Sprintf(`DELETE FROM %s WHERE "#id" = %d`, sqlName(table.name), id))
	w.exec("INSERT INTO "+sqlName(table.name)+" VALUES ("+strings.Join(values, ", ")+")", args...)
}

// insertRoot writes a row of the root table, and adds items to it. The first one has a long list.
func (w *generatedWorld) insertRoot(id int) {
	w.insert(w.schema.root, id, 0)
	items := w.random.IntN(4)
	if w.nextItem == 0 {
		items = oneOf(w.random, 3, 70)
	}
	for range items {
		w.nextItem++
		w.insert(w.schema.items, w.nextItem, id)
	}
}

// changeRows replaces and deletes some rows.
func (w *generatedWorld) changeRows() {
	w.insert(w.schema.owner, w.random.IntN(5), 0)
	w.insertRoot(1 + w.random.IntN(generatedRows))
	w.exec(fmt.Sprintf(`DELETE FROM %s WHERE "#id" = %d`, sqlName(w.schema.root.name), 1+w.random.IntN(generatedRows)))
}

// changeView hides and shows fields, and widens the integer columns of a table. It reports whether the view's file has
// changed.
func (w *generatedWorld) changeView() (changed bool) {
	table := oneOf(w.random, w.schema.tables()...)
	for _, f := range table.fields[1:] {
		switch {
		case f.hidden || w.random.IntN(4) == 0:
			f.hidden, changed = !f.hidden, true
		case f.sql == "integer" && f.as == "":
			f.sql, f.index = "bigint", "long"
			w.exec("ALTER TABLE " + sqlName(table.name) + " ALTER " + sqlName(f.column) + " TYPE bigint")
		}
	}
	w.writeViews()
	return changed
}
