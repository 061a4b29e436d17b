package eventstore_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

// open makes a database with an event store, and a pool of connections to it at the address, or else directly.
func open(t testing.TB, db *devstack.Database, address string) (*eventstore.Store, *pgxpool.Pool) {
	t.Helper()
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	u, err := url.Parse(db.URL())
	if err != nil {
		t.Fatal(err)
	}
	if address != "" {
		u.Host = address
	}
	conf, err := pgxpool.ParseConfig(u.String())
	if err != nil {
		t.Fatal(err)
	}
	conf.MaxConns = clients
	pool, err := pgxpool.NewWithConfig(t.Context(), conf)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	return eventstore.New(pool), pool
}

func event(eventType, data string) eventstore.Event {
	return eventstore.Event{ID: uuid.New(), Type: eventType, Data: json.RawMessage(data)}
}

func TestAppend(t *testing.T) {
	store, _ := open(t, devstack.Postgres(t), "")
	ctx := t.Context()
	placed, paid, shipped := event("order.placed", `{"total": 12.50}`), event("order.paid", `null`), event("order.shipped", `{}`)
	paid.TypeVersion, paid.Metadata, paid.CorrelationID, paid.CausationID = 2, json.RawMessage(`{"by": "ada"}`), "c", placed.ID.String()

	for _, step := range []struct {
		name     string
		expected int64
		events   []eventstore.Event
		first    int64
		last     int64
		err      string
	}{
		{"a stream that is not there has no version 1", 1, []eventstore.Event{placed}, 0, 0, "stream order-1 is at version 0, not 1"},
		{"a new stream", eventstore.NoStream, []eventstore.Event{placed, paid}, 1, 2, ""},
		{"again", eventstore.NoStream, []eventstore.Event{placed, paid}, 1, 2, ""},
		{"again, with any version", eventstore.Any, []eventstore.Event{placed, paid}, 1, 2, ""},
		{"a part of it again", eventstore.Any, []eventstore.Event{paid}, 2, 2, ""},
		{"others where there is a stream", eventstore.NoStream, []eventstore.Event{shipped}, 0, 0, "stream order-1 is at version 2, not 0"},
		{"in another order", eventstore.NoStream, []eventstore.Event{paid, placed}, 0, 0, "other events"},
		{"old and new together", eventstore.Any, []eventstore.Event{paid, shipped}, 0, 0, "other events"},
		{"one id twice", eventstore.Any, []eventstore.Event{shipped, shipped}, 0, 0, "other events"},
		{"the same id with other content", eventstore.Any, []eventstore.Event{{ID: paid.ID, Type: "order.paid"}}, 0, 0, "other events"},
		{"the expected version", 2, []eventstore.Event{shipped}, 3, 3, ""},
		{"the first ones again, later", eventstore.NoStream, []eventstore.Event{placed, paid}, 1, 2, ""},
		{"no type", eventstore.Any, []eventstore.Event{{}}, 0, 0, "invalid append"},
		{"not JSON", eventstore.Any, []eventstore.Event{event("t", "{")}, 0, 0, "invalid append"},
		{"text that the database cannot have", eventstore.Any, []eventstore.Event{event("t", `"\u0000"`)}, 0, 0, "invalid append"},
		{"no events", eventstore.Any, nil, 0, 0, "invalid append"},
	} {
		got, err := store.Append(ctx, "order-1", step.expected, step.events...)
		if (err == nil) != (step.err == "") || err != nil && !strings.Contains(err.Error(), step.err) || got.First != step.first || got.Last != step.last {
			t.Errorf("%s: %+v, %v", step.name, got, err)
		}
	}
	if _, err := store.Append(ctx, "order-2", eventstore.Any, placed); !errors.Is(err, eventstore.ErrStored) {
		t.Errorf("an event of another stream: %v", err)
	}

	all, err := store.ReadStream(ctx, "order-1", 0, eventstore.Forwards, 10)
	if err != nil || len(all) != 3 {
		t.Fatalf("%d events, %v", len(all), err)
	}
	if e := all[1]; e.Version != 2 || e.Stream != "order-1" || e.ID != paid.ID || e.TypeVersion != 2 || e.Data != nil ||
		string(e.Metadata) != `{"by": "ada"}` || e.CorrelationID != "c" || e.CausationID != paid.CausationID || time.Since(e.RecordedAt) > time.Hour {
		t.Errorf("the second event is %+v", e)
	}
	if string(all[0].Data) != `{"total": 12.50}` || all[0].TypeVersion != 1 {
		t.Errorf("the first event is %+v", all[0])
	}
}

func TestRead(t *testing.T) {
	store, _ := open(t, devstack.Postgres(t), "")
	ctx := t.Context()
	answers, err := store.AppendAll(ctx,
		eventstore.Append{Stream: "order-2", Events: []eventstore.Event{event("a", "1"), event("b", "2"), event("a", "3")}},
		eventstore.Append{Stream: "order", Events: []eventstore.Event{event("a", "4")}},
		eventstore.Append{Stream: "order-1", Events: []eventstore.Event{event("b", "5")}},
		eventstore.Append{Stream: "orders-1", Events: []eventstore.Event{event("a", "6")}},
		eventstore.Append{Stream: "order+1", Events: []eventstore.Event{event("c", "7")}})
	if err != nil || answers[0].Stream != "order-2" || answers[0].Last != 3 || answers[3].Stream != "orders-1" || answers[3].Last != 1 {
		t.Fatalf("%+v, %v", answers, err)
	}
	_, err = store.AppendAll(ctx, eventstore.Append{Stream: "order-9", Events: []eventstore.Event{event("a", "8")}},
		eventstore.Append{Stream: "order-1", Expected: 5, Events: []eventstore.Event{event("a", "9")}})
	if conflict, ok := errors.AsType[*eventstore.ConflictError](err); !ok || *conflict != (eventstore.ConflictError{Stream: "order-1", Expected: 5, Current: 1}) {
		t.Errorf("one of two streams has another version: %v", err)
	}

	read := func(events []eventstore.Recorded, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		texts := make([]string, len(events))
		for i, e := range events {
			texts[i] = string(e.Data)
		}
		return strings.Join(texts, " ")
	}
	byType, err := store.ReadType(ctx, "a", time.Time{}, 0, 2)
	if err != nil || len(byType) != 2 {
		t.Fatalf("%+v, %v", byType, err)
	}
	rest := read(store.ReadType(ctx, "a", byType[1].RecordedAt, byType[1].Position, 10))
	for _, c := range []struct{ name, got, want string }{
		{"forwards", read(store.ReadStream(ctx, "order-2", 0, eventstore.Forwards, 2)), "1 2"},
		{"forwards from 2", read(store.ReadStream(ctx, "order-2", 2, eventstore.Forwards, 9)), "2 3"},
		{"backwards", read(store.ReadStream(ctx, "order-2", 0, eventstore.Backwards, 2)), "3 2"},
		{"backwards from 2", read(store.ReadStream(ctx, "order-2", 2, eventstore.Backwards, 9)), "2 1"},
		{"no stream", read(store.ReadStream(ctx, "order-9", 0, eventstore.Backwards, 9)), ""},
		{"category", read(store.ReadCategory(ctx, "order", eventstore.Place{}, 3)), "4 5 1"},
		{"category, next page", read(store.ReadCategory(ctx, "order", eventstore.Place{Stream: "order-2", Version: 1}, 9)), "2 3"},
		{"type, both pages", read(byType, nil) + " " + rest, "4 1 3 6"},
		{"type from tomorrow on", read(store.ReadType(ctx, "a", time.Now().Add(24*time.Hour), 0, 9)), ""},
	} {
		if c.got != c.want {
			t.Errorf("%s: %s, want %s", c.name, c.got, c.want)
		}
	}
}

// TestAppendIn: events are stored if and only if the caller's transaction commits.
func TestAppendIn(t *testing.T) {
	store, pool := open(t, devstack.Postgres(t), "")
	ctx := t.Context()
	for _, outcome := range []error{errors.New("no"), nil} {
		err := pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			got, err := eventstore.AppendIn(ctx, tx, "order-1", eventstore.NoStream, event("a", "1"), event("b", "2"))
			if err != nil || got.Last != 2 {
				t.Errorf("%+v, %v", got, err)
			}
			return outcome
		})
		if !errors.Is(err, outcome) {
			t.Fatal(err)
		}
		events, err := store.ReadStream(ctx, "order-1", 0, eventstore.Forwards, 9)
		if want := map[bool]int{true: 2}[outcome == nil]; err != nil || len(events) != want {
			t.Errorf("after %v: %d events, %v", outcome, len(events), err)
		}
	}
}

// The position that an append answers is behind its commit, also when the session would not wait for the disk.
func TestPositionCoversTheCommit(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("ALTER DATABASE "+db.Name()+" SET synchronous_commit = off", "CREATE PUBLICATION p FOR ALL TABLES",
		"SELECT pg_create_logical_replication_slot('"+db.Name()+"', 'pgoutput')")
	store, pool := open(t, db, "")
	first, err := store.Append(t.Context(), "order-1", eventstore.NoStream, event("a", "1"))
	if err != nil {
		t.Fatal(err)
	}
	// A commit is 'C', a byte, 8 of where it begins and 8 of where it ends.
	const ends = `SELECT coalesce(max(encode(substring(data FROM 11 FOR 8), 'hex')), '') FROM pg_logical_slot_get_binary_changes($1, $2::text::pg_lsn, NULL,
		'proto_version', '1', 'publication_names', 'p') WHERE get_byte(data, 0) = ascii('C')`
	var end string
	if err := pool.QueryRow(t.Context(), ends, db.Name(), first.LSN.String()).Scan(&end); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%016x", uint64(first.LSN)); end == "" || got < end {
		t.Errorf("the answer names %s, the commit ends at %s", got, end)
	}
	var later string
	if err := pool.QueryRow(t.Context(), ends, db.Name(), "FFFFFFFF/0").Scan(&later); err != nil || later != "" {
		t.Errorf("there was a commit behind the position: %s, %v", later, err)
	}
}

// An append whose answer is lost on the way is repeated, and its events are stored once.
func TestLostAnswer(t *testing.T) {
	db := devstack.Postgres(t)
	u, err := url.Parse(db.URL())
	if err != nil {
		t.Fatal(err)
	}
	proxy, err := faultproxy.New(u.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	store, pool := open(t, db, proxy.Address())
	defer pool.Close()
	for n := int64(1); n <= 20; n++ {
		proxy.ResetAfter(faultproxy.ToClient, n*9) // some of these are before the append is carried out, some behind it
		got, err := store.Append(t.Context(), "order-1", n-1, eventstore.Event{Type: "a"})
		if err != nil || got.First != n || got.Last != n {
			t.Fatalf("append %d: %+v, %v", n, got, err)
		}
	}
}

func TestNotInstalled(t *testing.T) {
	pool, err := pgxpool.New(t.Context(), devstack.Postgres(t).URL())
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	store := eventstore.New(pool)
	_, appendErr := store.Append(t.Context(), "order-1", eventstore.Any, event("a", "1"))
	_, readErr := store.ReadStream(t.Context(), "order-1", 0, eventstore.Forwards, 1)
	if !errors.Is(appendErr, eventstore.ErrNotInstalled) || !errors.Is(readErr, eventstore.ErrNotInstalled) {
		t.Errorf("%v\n%v", appendErr, readErr)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := store.Append(ended, "order-1", eventstore.Any, event("a", "1")); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled: %v", err)
	}
	if _, err := store.AppendAll(t.Context(), slices.Repeat([]eventstore.Append{{Stream: "a", Events: []eventstore.Event{event("a", "1")}}}, 2)...); !errors.Is(err, eventstore.ErrInvalid) {
		t.Errorf("one stream twice: %v", err)
	}
}
