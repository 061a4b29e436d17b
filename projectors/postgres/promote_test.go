package postgres

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

// createdWith creates a generation that has one document.
func createdWith(t *testing.T, s *Store, number int, id, body string) sink.Generation {
	t.Helper()
	g, err := s.Create(t.Context(), sink.Info{Number: number, Hash: s.hash})
	if err != nil {
		t.Fatal(err)
	}
	doc := views.Document{ID: id, Body: []byte(body), Lookups: make([]string, len(s.layout.Lookups))}
	if failed, err := g.Write(t.Context(), event.Offset(number), []views.Document{doc}); err != nil || len(failed) > 0 {
		t.Fatalf("write: %v, %v", failed, err)
	}
	return g
}

func promote(t *testing.T, s *Store, number int) {
	t.Helper()
	if err := s.Promote(t.Context(), number); err != nil {
		t.Fatal(err)
	}
}

// ask returns the answer of a query of texts: a line for each row, with "|" between the values.
func ask(t *testing.T, from querier, sql string, args ...any) string {
	t.Helper()
	rows, err := from.Query(t.Context(), sql, args...)
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	lines, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (string, error) {
		values, err := row.Values()
		cells := make([]string, len(values))
		for i, value := range values {
			cells[i] = "null"
			if text, ok := value.(string); ok {
				cells[i] = text
			}
		}
		return strings.Join(cells, "|"), err
	})
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return strings.Join(lines, "\n")
}

// connected returns a connection that ends with the test.
func connected(t *testing.T, db *devstack.Database) *pgx.Conn {
	t.Helper()
	conn := db.Conn(t.Context())
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

// A transaction that has read the SQL view blocks changes of it. Other readers must not wait for the promotion that
// waits for this transaction.
func TestPromotionUnderReaders(t *testing.T) {
	db := devstack.Postgres(t)
	s := testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(sinktest.Shop(t))
	createdWith(t, s, 1, "1", `{"id":1}`)
	promote(t, s, 1)
	createdWith(t, s, 2, "1", `{"id":2}`)

	const read = "SELECT document::text FROM lanternist_views.orders"
	other := connected(t, db)
	tx, err := connected(t, db).Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ask(t, tx, read)
	promoted := make(chan error, 1)
	go func() {
		err := sink.ErrBlocked
		for errors.Is(err, sink.ErrBlocked) {
			err = s.Promote(t.Context(), 2)
		}
		promoted <- err
	}()
	devstack.Eventually(t, time.Minute, func() error {
		if ask(t, other, "SELECT 'waits' FROM pg_locks WHERE NOT granted AND relation = 'lanternist_views.orders'::regclass") == "" {
			return errors.New("the promotion does not wait")
		}
		return nil
	})
	for range 50 {
		if got := ask(t, other, read); got != `{"id":1}` {
			t.Fatalf("another reader of the SQL view sees %s", got)
		}
		if doc, err := s.Documents().Get(t.Context(), "1"); err != nil || string(doc.Body) != `{"id":1}` {
			t.Fatalf("a reader of the API sees %s, %v", doc.Body, err)
		}
	}
	select {
	case err := <-promoted:
		t.Fatalf("promoted while a transaction reads the view: %v", err)
	default:
	}
	if err := errors.Join(tx.Commit(t.Context()), <-promoted); err != nil {
		t.Fatal(err)
	}
	if got := ask(t, other, read); got != `{"id":2}` {
		t.Errorf("after the promotion the SQL view has %s", got)
	}
	if doc, err := s.Documents().Get(t.Context(), "1"); err != nil || string(doc.Body) != `{"id":2}` {
		t.Errorf("after the promotion the API has %s, %v", doc.Body, err)
	}
}

// Postgres truncates names at 63 bytes without an error.
func TestLongNames(t *testing.T) {
	c := testClient(t, nil)
	long := strings.Repeat("n", 62)
	schema := &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		sinktest.Column("id", "integer", row.Int), sinktest.Column(long+"a", "text", row.String), sinktest.Column(long+"b", "text", row.String),
	}}
	stores := map[string]*Store{}
	for _, last := range []string{"a", "b"} {
		definition := strings.NewReplacer("LONG", long, "LAST", last).Replace(`
view: LONGLAST
from: public.orders
postgres: {indexes: [LONGa]}
cache: {lookups: [LONGb]}
fields:
  id:
  LONGa: {as: keyword}
  LONGb: {as: keyword}
  other: {one: public.orders, on: {id: id}, fields: {LONGa: , LONGb: }}
`)
		s := c.Store(sinktest.Compile(t, definition, schema))
		stores[last] = s
		for _, number := range []int{1, 12} {
			createdWith(t, s, number, "1", strings.NewReplacer("LONG", long, "LAST", last).Replace(`{"id":1,"LONGa":"LAST","LONGb":"x","other":{"LONGa":"y","LONGb":"z"}}`))
			promote(t, s, number)
		}
		names := map[string]bool{}
		for _, column := range s.layout.Columns {
			if names[column.Name] || len(column.Name) > nameBytesMax {
				t.Errorf("column %s has the name %s", column.Path, column.Name)
			}
			names[column.Name] = true
		}
	}
	for last, s := range stores {
		if err := s.Retire(t.Context(), 1); err != nil {
			t.Error(err)
		}
		if got := ask(t, c.pool, "SELECT "+quote(long+"a")+" FROM "+c.table(s.view)); got != last {
			t.Errorf("%s has %q", s.view, got)
		}
	}
}
