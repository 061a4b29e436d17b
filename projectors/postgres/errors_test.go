package postgres

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
)

// Only an error that can end by waiting counts for the circuit that all views share.
func TestClassesOfErrors(t *testing.T) {
	for class, codes := range map[sink.ErrorClass]string{
		sink.Fatal:     "42702 42701 42703 42601 42P07 42P16 42501 0A000 22003 23505 23514 54011 P0001 XX001 28P01 3D000",
		sink.Transient: "08006 08P01 25006 40001 40P01 53100 53300 55P03 57014 57P01 57P03 58030 42P01 3F000 XX000",
	} {
		for state := range strings.FieldsSeq(codes) {
			err := classify(fmt.Errorf("write: %w", &pgconn.PgError{Code: state}))
			if sink.Class(err) != class || (sink.Hint(err) != "") != (class == sink.Fatal) {
				t.Errorf("%s is %s with the hint %q, want %s", state, sink.Class(err), sink.Hint(err), class)
			}
		}
	}
}

func TestReadBackWithFieldsNamedLikeAliases(t *testing.T) {
	schema := &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "t", Key: []int{0}, Identity: 'd',
		Columns: []row.Column{sinktest.Column("id", "integer", row.Int)}}
	s := testClient(t, nil).Store(sinktest.Compile(t,
		"view: t\nfrom: public.t\npostgres:\nfields: {id: , n: {column: id}, t: {column: id}, wanted: {column: id}}", schema))
	const body = `{"id":1,"n":1,"t":1,"wanted":1}`
	held, err := createdWith(t, s, 1, "1", body).Documents(t.Context(), []string{"2", "1"})
	if err != nil || held[0].Body != nil || string(held[1].Body) != body {
		t.Errorf("documents: %v, %v", held, err)
	}
}

// An open transaction of a reader blocks a change for as long as it likes, so the change gives up and names it.
func TestBlockedChanges(t *testing.T) {
	db := devstack.Postgres(t)
	s := testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(sinktest.Shop(t))
	createdWith(t, s, 1, "1", `{"id":1}`)
	promote(t, s, 1)
	createdWith(t, s, 2, "1", `{"id":2}`)
	reader := connected(t, db)
	if _, err := reader.Exec(t.Context(), "BEGIN; SELECT FROM lanternist_views.orders, lanternist_views._orders_2"); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{s.Promote(t.Context(), 2), s.Retire(t.Context(), 2), s.Drop(t.Context())} {
		if !errors.Is(err, sink.ErrBlocked) || !strings.Contains(err.Error(), fmt.Sprintf("process %d ", reader.PgConn().PID())) {
			t.Errorf("a blocked change returns: %v", err)
		}
	}
	if doc, err := s.Documents().Get(t.Context(), "1"); err != nil || string(doc.Body) != `{"id":1}` {
		t.Errorf("after the blocked changes the API has %s, %v", doc.Body, err)
	}
	if _, err := reader.Exec(t.Context(), "COMMIT"); err != nil {
		t.Fatal(err)
	}
	promote(t, s, 2)
}
