// Package processtest has the services of the example processes, with faults and books, for tests that crash the
// executor or the daemon.
package processtest

import (
	"context"
	_ "embed" // for the schema
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

//go:embed shop.sql
var schema string

// Shop is a database with the migrations and the functions of the examples, and their HTTP services.
type Shop struct {
	Pool *pgxpool.Pool
	URL  string // of both services
	t    testing.TB
}

// New prepares a database and starts the services. They stop with the test.
func New(t testing.TB, database *devstack.Database) *Shop {
	t.Helper()
	conn := database.Conn(t.Context())
	defer conn.Close(t.Context())
	if _, err := migrations.Apply(t.Context(), conn); err != nil {
		t.Fatal(err)
	}
	database.Exec(schema)
	s := &Shop{t: t}
	s.Connect(database)
	server := httptest.NewServer(http.HandlerFunc(s.serve))
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Connect makes the shop use a database, such as a promoted standby.
func (s *Shop) Connect(database *devstack.Database) {
	s.t.Helper()
	cfg, err := pgxpool.ParseConfig(database.URL())
	if err != nil {
		s.t.Fatal(err)
	}
	cfg.MaxConns = 6
	if s.Pool, err = pgxpool.NewWithConfig(s.t.Context(), cfg); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(s.Pool.Close)
}

// Examples returns both definitions of the example shop. Their calls have two attempts without a pause.
func Examples() string {
	text := string(shop.Process("place_order")) + "---\n" + string(shop.Process("order_fulfilment"))
	text = regexp.MustCompile(`(?m)^ +retry:.*\n`).ReplaceAllString(text, "")
	return regexp.MustCompile(`(?m)^( +)(sql|http):`).ReplaceAllString(text, "${1}retry: {attempts: 2, first: 1ms}\n$0")
}

func (s *Shop) serve(w http.ResponseWriter, r *http.Request) {
	var body struct{ Reference string }
	if json.NewDecoder(r.Body).Decode(&body) != nil {
		panic(http.ErrAbortHandler) // the caller was killed
	}
	var fault string
	err := s.Pool.QueryRow(context.WithoutCancel(r.Context()), "SELECT shop.serve($1, $2, $3)",
		body.Reference, r.URL.Path[1:], r.Header.Get("Idempotency-Key")).Scan(&fault)
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case fault == "silent":
		panic(http.ErrAbortHandler)
	case fault == "refused":
		http.Error(w, "refused", http.StatusPaymentRequired)
	default:
		fmt.Fprintf(w, `{"id": "c%s"}`, body.Reference)
	}
}

// Exec runs a statement.
func (s *Shop) Exec(sql string, args ...any) {
	s.t.Helper()
	if _, err := s.Pool.Exec(s.t.Context(), sql, args...); err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
}

// Text returns the values of a query with one column, separated by spaces.
func (s *Shop) Text(query string, args ...any) (text string) {
	s.t.Helper()
	if err := s.Pool.QueryRow(s.t.Context(), "SELECT array_to_string(ARRAY("+query+"), ' ')", args...).Scan(&text); err != nil {
		s.t.Fatalf("%s: %v", query, err)
	}
	return text
}

// Send appends events about an order, in one transaction.
func (s *Shop) Send(order int, types ...string) {
	s.t.Helper()
	s.Exec("SELECT shop.send($1, t) FROM unnest($2::text[]) t", order, types)
}

// Start begins an order for each path. first is the number of the first one.
func (s *Shop) Start(first int, paths []Path) {
	s.t.Helper()
	for n, p := range paths {
		s.Exec("INSERT INTO shop.faults SELECT $1, split_part(f, ':', 1), split_part(f, ':', 2) FROM unnest($2::text[]) f", first+n, strings.Fields(p.Faults))
		s.Send(first+n, p.Start)
	}
}

// React sends the events that instances wait for, lets the timers of silent states expire, and helps stuck instances.
func (s *Shop) React() { s.Exec("SELECT shop.react()") }

// EndLeases makes calls due, as the passing of a day would.
func (s *Shop) EndLeases() {
	s.Exec(`UPDATE lanternist.pending SET due = now() WHERE ctid = ANY (ARRAY(
		SELECT ctid FROM lanternist.pending WHERE content ? 'step' AND due BETWEEN now() AND now() + '1 day' FOR UPDATE SKIP LOCKED))`)
}

// Verify returns an error unless all orders have ended with the books and events of their paths, and left nothing
// behind.
func (s *Shop) Verify(first int, paths []Path) error {
	s.t.Helper()
	if left := s.Text(`SELECT concat_ws(':', stream, state, status) FROM lanternist.instances UNION ALL
		SELECT concat_ws(':', stream, kind, error) FROM lanternist.pending UNION ALL SELECT subject FROM lanternist.locks`); left != "" {
		return fmt.Errorf("unfinished: %s", left)
	}
	var errs []error
	for n, p := range paths {
		books := s.Text(`SELECT action || CASE WHEN key IS NULL OR (SELECT type FROM lanternist.events WHERE event_id = key::uuid) = 'process.called'
			THEN '' ELSE '(wrong key)' END FROM shop.books WHERE order_id = $1 ORDER BY n`, first+n)
		emitted := s.Text(`SELECT type FROM lanternist.events WHERE stream IN ('place_order-' || $1::bigint, 'order_fulfilment-' || $1::bigint)
			AND type NOT LIKE 'process.%' ORDER BY position`, first+n)
		if books != p.Books || emitted != p.Emitted {
			errs = append(errs, fmt.Errorf("order %d (%s) has books [%s] and events [%s], want [%s] and [%s]", first+n, p.Faults, books, emitted, p.Books, p.Emitted))
		}
	}
	return errors.Join(errs...)
}
