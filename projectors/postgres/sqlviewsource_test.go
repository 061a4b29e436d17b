package postgres

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cmd/lanternist/preview"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// sourceField is a field of a view, and the same value in SQL.
type sourceField struct {
	name   string
	typ    string   // of the column with this name; "" for a computed field
	values []string // of that column
	field  string   // in YAML; "" for the column itself
	sql    string   // over the row s; "" for the column itself
	// differs has the operations whose results differ on the SQL view, as the manual says. All others must be equal.
	differs string
}

const (
	allOperations = "sum = < ILIKE join"
	noColumn      = "no column"
)

var (
	cities  = []string{"Évry", "évry-sud", "ÉVRY", "Zürich", "apple", "Zebra", "a b", "ab", ""}
	amounts = []string{"0.10", "0.20", "19.99", "-3.30", "1234567.89"}
)

var sourceFields = []sourceField{
	{name: "small", typ: "smallint", values: []string{"-32768", "1", "2", "10"}},
	{name: "qty", typ: "integer", values: []string{"1", "2", "3", "10", "70000"}},
	{name: "big", typ: "bigint", values: []string{"9007199254740993", "9007199254740992", "-1"}},
	{name: "price", typ: "numeric(12,2)", values: amounts},
	{name: "rate", typ: "numeric", values: []string{"0.1", "1.190", "0.123456789012345678", "3"}},
	{name: "weight", typ: "double precision", values: []string{"0.5", "0.25", "1024", "-3"}},
	{name: "single", typ: "real", values: []string{"0.1", "0.2", "3"}, differs: allOperations},
	{name: "cash", typ: "money", values: amounts, differs: allOperations},
	{name: "paid", typ: "boolean", values: []string{"true", "false"}},
	{name: "day", typ: "date", values: []string{"2026-01-31", "1999-12-31", "infinity"}},
	{name: "local", typ: "timestamp(3)", values: []string{"2026-01-31 12:00:00.5", "2026-01-31 00:00"}},
	{name: "moment", typ: "timestamptz", values: []string{"2026-01-31 12:00:00.000001+05:30", "2026-01-31 23:30+00"}},
	{name: "city", typ: "text", values: cities},
	{name: "town", typ: "varchar(20)", values: cities},
	{name: "place", typ: "place_name", values: cities},
	{name: "keyword", typ: "text", values: cities, field: "{as: keyword}", differs: "< ILIKE"},
	{name: "bytewise", typ: `text COLLATE "C"`, values: cities, differs: "< ILIKE"},
	{name: "code", typ: "character(5)", values: []string{"ab", "Éa", "abcde"}, differs: "= < join"},
	{name: "email", typ: "citext", values: []string{"a@x.org", "A@x.org", "b@x.org"}, differs: "= < join"},
	{name: "ref", typ: "uuid", values: []string{"A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "00000000-0000-0000-0000-00000000000a"}, differs: allOperations},
	{name: "level", typ: "level", values: []string{"low", "high", "critical"}, differs: "< join"},
	{name: "lasts", typ: "interval", values: []string{"9 days", "10 days", "24:00:00", "1 day"}, differs: allOperations},
	{name: "opens", typ: "time", values: []string{"09:00", "10:30:00.5"}, differs: allOperations},
	{name: "address", typ: "inet", values: []string{"10.0.0.9", "10.0.0.10", "::1"}, differs: "= < join"},
	{name: "span", typ: "int4range", values: []string{"[1,4]", "[10,20)", "[2,3)"}, differs: allOperations},
	{name: "tags", typ: "text[]", values: []string{"{b,a,b}", "{Évry,NULL}", "{}", "{{a,b},{c,d}}"}, differs: allOperations},
	{name: "refs", typ: "uuid[]", values: []string{"{A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11}", "{}"}, differs: allOperations},
	{name: "extra", typ: "jsonb", values: []string{`{"n": 0.10}`, `{"n": 0.2, "s": "é"}`, `{"n": 3}`}, differs: noColumn},
	{name: "scalar", typ: "jsonb", values: []string{`"a \"b\""`, `1.50`, `[1]`, `true`}, differs: noColumn},
	{name: "data", typ: "bytea", values: []string{`\x00ff`, `\x`}, differs: noColumn},

	{name: "amount", field: `{cel: "row.qty * row.price"}`, sql: "qty * price"},
	{name: "gross", field: `{cel: "doc.amount * row.rate - 0.1"}`, sql: "qty * price * rate - 0.1"},
	{name: "rounded", field: `{cel: "round(row.price * row.rate, 2)"}`, sql: "round(price * rate, 2)"},
	{name: "third", field: `{cel: "round(row.price / 3, 2)"}`, sql: "round(price / 3, 2)"},
	{name: "filled", field: `{cel: "coalesce(row.price, row.rate, 0)"}`, sql: "coalesce(price, rate, 0)"},
	{name: "chosen", field: `{cel: "row.paid ? -row.price : 0.1"}`, sql: "CASE WHEN paid THEN -price ELSE 0.1 END"},
	{name: "tenth", field: `{cel: "row.qty * 0.1"}`, sql: "qty * 0.1"},
	{name: "quarter", field: `{cel: "row.price / 4"}`, sql: "price / 4"},
	{name: "long_third", field: `{cel: "row.rate / 3"}`, sql: "rate / 3", differs: allOperations},
	{name: "floored", field: `{cel: "math.floor(math.abs(row.price)) + 0.1"}`, sql: "floor(abs(price)) + 0.1"},
	{name: "from_money", field: `{cel: "row.cash * 3"}`, sql: "cash::numeric * 3"},
	{name: "from_json", field: `{cel: "double(row.extra.n) * 3"}`, sql: "(extra ->> 'n')::numeric * 3"},
	{name: "as_double", field: `{cel: "row.price * 3", as: double}`, sql: "price * 3"},
	{name: "as_numeric", field: `{cel: "row.price * 3", as: numeric}`, sql: "price * 3"},
	{name: "as_decimal", field: `{column: price, as: decimal}`, sql: "price"},
	{name: "heavy", field: `{cel: "row.weight * row.qty"}`, sql: "weight * qty"},
	{name: "root", field: `{cel: "math.sqrt(double(row.qty * row.qty))"}`, sql: "sqrt(qty::float8 * qty)"},
	{name: "light", field: `{cel: "round(row.weight * 0.1, 2)"}`, sql: "round((weight * 0.1)::numeric, 2)"},
	{name: "half", field: `{cel: "row.qty / 2 + row.small"}`, sql: "qty / 2 + small"},
	{name: "large", field: `{cel: "row.price > 1"}`, sql: "price > 1"},
	{name: "label", field: `{cel: "row.city + '-' + upper(row.town)"}`, sql: "city || '-' || upper(town)"},
	{name: "later", field: `{cel: "row.moment + duration('1h')"}`, sql: "moment + interval '1 hour'"},
	{name: "due", field: `{cel: "row.paid ? row.day : null"}`, sql: "CASE WHEN paid THEN day END", differs: allOperations},
	{name: "peer_count", field: "{count: peers}", sql: "(SELECT count(*) FROM s p WHERE p.small = s.small)"},
	{name: "peer_sum", field: "{sum: peers.amount}", sql: "(SELECT sum(p.qty * p.price) FROM s p WHERE p.small = s.small)"},
	{name: "peer_max", field: "{max: peers.amount}", sql: "(SELECT max(p.qty * p.price) FROM s p WHERE p.small = s.small)"},
	{name: "peer_city", field: "{min: peers.city}", sql: "(SELECT min(p.city) FROM s p WHERE p.small = s.small)"},
	{name: "peer_tax", field: `{cel: "doc.peer_sum * 0.19"}`, sql: "(SELECT sum(p.qty * p.price) FROM s p WHERE p.small = s.small) * 0.19"},
	{name: "parent_amount", field: "{value: parent.amount}", sql: "(SELECT p.qty * p.price FROM s p WHERE p.id = s.qty)"},
	{
		name: "lines", field: "{many: s, on: {small: small}, order_by: [id], fields: {id: , price: }}", differs: noColumn,
		sql: "(SELECT coalesce(jsonb_agg(jsonb_build_object('id', p.id, 'price', p.price) ORDER BY p.id), '[]') FROM s p WHERE p.small = s.small)",
	},
}

// sourceWorld has the table s with random rows, the materialized view original of its fields, and the view t.
type sourceWorld struct {
	*changingView
	random *rand.Rand
}

func newSourceWorld(t *testing.T, locale devstack.Locale) sourceWorld {
	db := devstack.Postgres(t, devstack.WithLocale(locale))
	w := sourceWorld{&changingView{t: t, db: db, client: testClient(t, func(cfg *Config) { cfg.URL = db.URL() })}, rand.New(rand.NewPCG(testplan.Seed(t), 0))}
	columns, selected, rows := []string{"id integer PRIMARY KEY"}, []string{"id"}, make([]string, 40)
	for _, f := range sourceFields {
		if f.typ == "" {
			selected = append(selected, f.sql+" AS "+f.name)
			continue
		}
		columns, selected = append(columns, f.name+" "+f.typ), append(selected, f.name)
		for i := range rows {
			value := "NULL"
			if n := w.random.IntN(len(f.values) + 1); n < len(f.values) {
				value = literal(f.values[n])
			}
			rows[i] += ", " + value
		}
	}
	for i := range rows {
		rows[i] = fmt.Sprintf("(%d%s)", i+1, rows[i])
	}
	db.Exec(`CREATE EXTENSION citext; CREATE TYPE level AS ENUM ('low', 'high', 'critical'); CREATE DOMAIN place_name AS text`,
		"CREATE TABLE s ("+strings.Join(columns, ", ")+")", "INSERT INTO s VALUES "+strings.Join(rows, ", "),
		"CREATE MATERIALIZED VIEW original AS SELECT "+strings.Join(selected, ", ")+" FROM s")
	return w
}

// compose gives the view some indexes, and returns its documents.
func (w sourceWorld) compose(indexes string) (docs []views.Document) {
	w.t.Helper()
	definition := "view: t\nfrom: public.s\npostgres: {indexes: [" + indexes + "]}\nfields:\n  id:\n" +
		`  peers: {many: s, on: {small: small}, hidden: true, fields: {city: , amount: {cel: "row.qty * row.price"}}}` + "\n" +
		`  parent: {one: s, on: {id: qty}, hidden: true, fields: {amount: {cel: "row.qty * row.price"}}}` + "\n"
	for _, f := range sourceFields {
		definition += "  " + f.name + ": " + f.field + "\n"
	}
	result, err := preview.Run(w.t.Context(), preview.Request{
		Source: cdc.Config{URL: w.db.URL(), Tables: []string{"public.s"}}, Count: 1000, Limits: preview.DefaultLimits,
		Compile: func(tables []*row.Schema) (*views.View, error) {
			defs, err := views.Parse("t.yaml", []byte(definition))
			if err != nil {
				return nil, err
			}
			compiled, err := views.Compile(defs, tables)
			if err != nil {
				return nil, err
			}
			w.store = w.client.Store(compiled[0])
			return compiled[0], nil
		},
	})
	if err != nil {
		w.t.Fatal(err)
	}
	for _, doc := range result.Documents {
		if doc.Reason != "" {
			w.t.Fatalf("document %s: %s", doc.ID, doc.Message)
		}
		docs = append(docs, views.Document{ID: doc.ID, Body: doc.Body})
	}
	return docs
}

// rebuild promotes a new generation with some indexes.
func (w sourceWorld) rebuild(indexes string) {
	w.t.Helper()
	docs := w.compose(indexes)
	w.number++
	g, err := w.store.Create(w.t.Context(), sink.Info{Number: w.number, Hash: w.store.hash})
	if err != nil {
		w.t.Fatal(err)
	}
	if failed, err := g.Write(w.t.Context(), 1, docs); err != nil || len(failed) > 0 {
		w.t.Fatalf("write: %v, %v", failed, err)
	}
	promote(w.t, w.store, w.number)
}

// queries returns queries of the relation %[1]s by their operations. Each has one text as its result.
func (w sourceWorld) queries(f sourceField) map[string]string {
	value := literal(ask(w.t, w.client.pool, fmt.Sprintf("SELECT coalesce((SELECT %s::text FROM public.original WHERE %[1]s IS NOT NULL ORDER BY (id + %d) %% 40 LIMIT 1), '0')",
		f.name, w.random.IntN(40))))
	ids := "SELECT string_agg(id::text, ' ' ORDER BY id) FROM %[1]s WHERE " + f.name
	return map[string]string{
		"sum":   "SELECT trim_scale(sum(" + f.name + " ORDER BY id)::text::numeric)::text FROM %[1]s",
		"=":     ids + " = " + value,
		"<":     ids + " < " + value,
		"ILIKE": ids + " ILIKE " + literal([]string{"évry", "ÉVRY", "éa", "zÜ"}[w.random.IntN(4)]) + " || chr(37)",
		"join":  "SELECT string_agg(a.id || ':' || b.id, ' ' ORDER BY a.id, b.id) FROM %[1]s a JOIN original b ON a." + f.name + " = b." + f.name,
	}
}

// compare runs the queries of some fields on the original, on the SQL view, and on the printed replacement.
func (w sourceWorld) compare(state string, fields []sourceField) {
	t := w.t
	t.Helper()
	sql, err := w.client.ReplacementSQL(t.Context(), "t", "public.original")
	if err != nil {
		t.Fatal(err)
	}
	w.db.Exec(strings.Replace(sql, "public.original", "replacement", 1))
	defer w.db.Exec("DROP VIEW replacement")
	const shape = `SELECT attname::text, format_type(atttypid, atttypmod), attcollation::text FROM pg_attribute WHERE attnum > 0 AND attrelid = 'public.%s'::regclass ORDER BY attnum`
	w.want(fmt.Sprintf(shape, "replacement"), ask(t, w.client.pool, fmt.Sprintf(shape, "original")))
	conn := connected(t, w.db)
	ask(t, conn, "SELECT set_config('enable_seqscan', 'off', false), set_config('timezone', 'America/Lima', false), set_config('jit', 'off', false)")
	run := func(query, relation string) (string, error) {
		var result string
		err := conn.QueryRow(t.Context(), "SELECT coalesce(("+fmt.Sprintf(query, relation)+"), '')").Scan(&result)
		return result, err
	}
	for _, f := range fields {
		compared := 0
		for operation, query := range w.queries(f) {
			want, err := run(query, "original")
			if err != nil { // the type lacks the operation
				continue
			}
			compared++
			for relation, differs := range map[string]bool{
				"lanternist_views.t": f.differs == noColumn || slices.Contains(strings.Fields(f.differs), operation),
				"replacement":        f.name == "long_third",
			} {
				if got, err := run(query, relation); !differs && (got != want || err != nil) {
					t.Errorf("%s: %s:\n got %.200s, %v\nwant %.200s", state, fmt.Sprintf(query, relation), got, err, want)
				}
			}
		}
		if compared < 3 {
			t.Errorf("%s has only %d operations", f.name, compared)
		}
	}
}

// Each type of column and of expression gives the results of the source: without an index, with one that was added, and
// with one that the generation was built with.
func TestSQLViewAnswersAsTheSource(t *testing.T) {
	testplan.Subject(t, "views/documents")
	for _, locale := range []devstack.Locale{devstack.LocaleLibc, devstack.LocaleICU} {
		t.Run(string(locale), func(t *testing.T) {
			t.Parallel()
			w := newSourceWorld(t, locale)
			w.rebuild("")
			w.compare("no index", sourceFields)
			const types = `SELECT attname::text, atttypid::regtype::text, attcollation::text FROM pg_attribute WHERE attrelid = 'lanternist_views.t'::regclass ORDER BY attnum`
			before := ask(t, w.client.pool, types)
			fields := slices.DeleteFunc(slices.Clone(sourceFields), func(f sourceField) bool { return f.differs == noColumn })
			w.random.Shuffle(len(fields), func(i, j int) { fields[i], fields[j] = fields[j], fields[i] })
			for some := range slices.Chunk(fields, 8) {
				var names []string
				for _, f := range some {
					names = append(names, f.name)
				}
				w.compose(strings.Join(names, ", "))
				w.reindex()
				w.compare("added index", some)
				w.db.Exec("DROP VIEW lanternist_views.t") // the next one inherits no collation
				w.rebuild(strings.Join(names, ", "))
				w.compare("built with index", some)
				w.want(types, before)
			}
		})
	}
}
