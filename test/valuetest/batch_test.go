package valuetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

// batch has the tables of some subjects, in Postgres and in a mirror:
//
//	things   a row for each value. A subject has its column, the same as text (_text), and in an array (_array)
//	pairs    a row for each two things, thing and other, with their values; the second is in the column _other
//	parents  the parents of a few pairs each
//	keyed_N  the different values of subject N as primary keys, if Postgres allows that
type batch struct {
	*run
	t        *testing.T
	url      string
	locale   devstack.Locale
	subjects []*subject

	conn     *pgx.Conn
	control  control.Store
	registry *schemas.Registry
	catalog  []*row.Schema
	mirror   *mirror.Mirror
	shown    map[*subject]map[int]any // the value of each thing in a document
	removed  map[*subject][]string    // see removeListedDifferences
}

const parents = 60

func newBatch(t *testing.T, r *run, url string, locale devstack.Locale, subjects []*subject) *batch {
	b := &batch{run: r, t: t, url: url, locale: locale, subjects: subjects, shown: map[*subject]map[int]any{}, removed: map[*subject][]string{}}
	var err error
	b.conn, err = pgx.Connect(t.Context(), url)
	must(t, err)
	t.Cleanup(func() { b.conn.Close(context.Background()) })
	b.createThings()
	b.removeListedDifferences()
	b.load(b.deriveTables())
	return b
}

func (b *batch) exec(format string, args ...any) {
	b.t.Helper()
	_, err := b.conn.PgConn().Exec(b.t.Context(), fmt.Sprintf(format, args...)).ReadAll()
	must(b.t, err)
}

// errNoSQL means that Postgres has no such operation for a type.
var errNoSQL = errors.New("no such operation in Postgres")

// query returns the rows of a query as texts; null is "". Its only error is errNoSQL.
func (b *batch) query(sql string) ([][]string, error) {
	b.t.Helper()
	const undefinedFunction, ambiguousFunction, undefinedObject = "42883", "42725", "42704"
	results, err := b.conn.PgConn().Exec(b.t.Context(), sql).ReadAll()
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && slices.Contains([]string{undefinedFunction, ambiguousFunction, undefinedObject}, refusal.Code) {
		return nil, errNoSQL
	} else if err != nil {
		b.t.Fatalf("%s: %v", sql, err)
	}
	var rows [][]string
	for _, values := range results[len(results)-1].Rows {
		texts := make([]string, len(values))
		for i, v := range values {
			texts[i] = string(v)
		}
		rows = append(rows, texts)
	}
	return rows, nil
}

// createThings creates the table written, from which the others are derived.
func (b *batch) createThings() {
	b.exec("DROP TABLE IF EXISTS written, things, pairs, parents")
	columns, rows := []string{"id integer PRIMARY KEY"}, []string{"(1" + strings.Repeat(", NULL", len(b.subjects)) + ")"}
	for _, s := range b.subjects {
		if s.over != "" {
			b.exec("CREATE DOMAIN %s AS %s", s.columnType(), s.collated())
		}
		columns = append(columns, s.column()+" "+s.columnType())
	}
	for i := range b.rows - 1 {
		values := []string{fmt.Sprint(i + 2)}
		for _, s := range b.subjects {
			values = append(values, sqlString(s.values[i]))
		}
		rows = append(rows, "("+strings.Join(values, ", ")+")")
	}
	b.exec("CREATE TABLE written (%s); INSERT INTO written VALUES %s", strings.Join(columns, ", "), strings.Join(rows, ", "))
}

func (s *subject) keyedTable() string { return fmt.Sprint("keyed_", s.number) }

// deriveTables creates the tables of the batch, and returns their names.
func (b *batch) deriveTables() []string {
	tables := []string{"things", "pairs", "parents"}
	var ofThings, ofPairs strings.Builder
	for _, s := range b.subjects {
		fmt.Fprintf(&ofThings, `, %[1]s, %[1]s::text COLLATE "default" AS %[1]s_text, ARRAY[%[1]s] AS %[1]s_array`, s.column())
		fmt.Fprintf(&ofPairs, ", a.%[1]s, b.%[1]s AS %[1]s_other", s.column())
		if s.cel != "" {
			continue
		}
		if _, err := b.query(fmt.Sprintf(`CREATE TABLE %[1]s (id integer, %[2]s %[3]s PRIMARY KEY);
			INSERT INTO %[1]s SELECT id, %[2]s FROM written WHERE id > 1 AND %[2]s::text IS NOT NULL ORDER BY id ON CONFLICT DO NOTHING`,
			s.keyedTable(), s.column(), s.columnType())); err == nil {
			tables = append(tables, s.keyedTable())
		}
	}
	b.exec("CREATE TABLE things AS SELECT id, 1 AS one %s FROM written ORDER BY id", ofThings.String())
	b.exec(`CREATE TABLE pairs AS SELECT a.id * 100 + b.id AS id, a.id AS thing, b.id AS other, 1 + abs(hashint4(a.id * 100 + b.id)) %% %d AS parent %s
		FROM written a, written b ORDER BY 1`, parents, ofPairs.String())
	b.exec("CREATE TABLE parents AS SELECT id, 1 AS one FROM generate_series(1, %d) id", parents+1) // the last has no pairs
	for _, name := range tables[:3] {
		b.exec("ALTER TABLE %s ADD PRIMARY KEY (id)", name)
	}
	return tables
}

// definitions reads the definitions of tables from the catalog.
func (b *batch) definitions(tables ...string) []*row.Schema {
	conn, err := cdc.Connect(b.t.Context(), b.source())
	must(b.t, err)
	defer conn.Close(b.t.Context())
	list, err := cdc.LoadCatalog(b.t.Context(), conn, tables)
	must(b.t, err)
	return list
}

func (b *batch) source() cdc.Config {
	cfg := cdc.DefaultConfig()
	cfg.URL, cfg.Tables = b.url, []string{"public.*"}
	return cfg
}

// load copies tables into a new mirror.
func (b *batch) load(tables []string) {
	t, ctx := b.t, b.t.Context()
	store, err := control.OpenPebble(t.TempDir(), discard)
	must(t, err)
	t.Cleanup(func() { must(t, store.Close()) })
	b.control = store
	b.registry, err = schemas.Open(ctx, store)
	must(t, err)
	b.mirror, err = mirror.Open(mirror.Config{Dir: t.TempDir(), SummaryFrom: 2}, b.registry, discard)
	must(t, err)
	t.Cleanup(func() { must(t, b.mirror.Close()) })
	for _, table := range b.definitions(tables...) {
		table, err = b.registry.Register(ctx, table)
		must(t, err)
		must(t, b.mirror.StartLoad(table, []mirror.LoadRange{{}}))
		b.catalog = append(b.catalog, table)
	}
	session, err := cdc.OpenSession(ctx, b.source())
	must(t, err)
	defer session.Close()
	b.mirror.Advance(session.ConsistentPoint())
	for _, table := range b.catalog {
		b.copy(session, table)
	}
}

func (b *batch) copy(session *cdc.Session, table *row.Schema) {
	t, ctx := b.t, b.t.Context()
	bulk := b.mirror.Bulk(table.OID, table, session.ConsistentPoint())
	defer bulk.Close()
	var n int64
	must(t, session.Copy(ctx, table, cdc.Range{}, func(rows []row.Row) error {
		n += int64(len(rows))
		return bulk.Add(ctx, rows)
	}))
	must(t, bulk.Flush(ctx))
	must(t, b.mirror.FinishRange(table.OID, 0, session.ConsistentPoint(), n))
	must(t, b.mirror.FinishLoad(ctx, table.OID))
}

// errRefused is wrapped by the error of a definition that is refused with its line, or a request with its reason.
var errRefused = errors.New("refused")

const viewFile = "view.yaml"

// viewHead returns the first lines of every view.
func viewHead(name string) string { return "view: " + name + "\n" }

// compile compiles a view from the lines after its name. A definition that cannot be parsed is the test's mistake.
func (b *batch) compile(name, lines string) (*views.View, error) {
	defs, err := views.Parse(viewFile, []byte(viewHead(name)+lines))
	if err != nil {
		return nil, fmt.Errorf("parse: %w", err)
	}
	compiled, err := views.Compile(defs, b.catalog)
	if err == nil {
		return compiled[0], nil
	}
	problems, ok := errors.AsType[views.Problems](err)
	if !ok || slices.ContainsFunc(problems, func(p views.Problem) bool { return p.Line <= 1 }) {
		return nil, fmt.Errorf("a problem lacks its line: %w", err)
	}
	return nil, fmt.Errorf("%w: %w", errRefused, err)
}

// compose returns all documents of a view.
func (b *batch) compose(v *views.View, summaries bool) (docs []views.Document, err error) {
	snapshot, err := b.mirror.Snapshot(b.t.Context())
	must(b.t, err)
	defer snapshot.Close()
	composer := v.Composer()
	if !summaries {
		composer.IgnoreSummaries()
	}
	err = v.Keys(snapshot, func(key []byte, rec mirror.Record) error {
		doc, err := composer.ComposeRow(snapshot, slices.Clone(key), rec)
		if err != nil {
			return fmt.Errorf("document %s: %w", v.ID(key), err)
		}
		if doc.Body != nil {
			docs = append(docs, doc)
		}
		return nil
	})
	return docs, err
}
