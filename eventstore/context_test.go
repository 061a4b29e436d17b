package eventstore_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	logged "github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/processtest"
)

// The SQL that stores a context must agree with the Go code that reads it from the log.
func TestStoredContextEqualsThatOfTheLog(t *testing.T) {
	shop, ctx := processtest.New(t, devstack.Postgres(t)), t.Context()
	contexts := []string{
		`{}`, `{"correlation_id": "a", "causation_id": "b", "traceparent": "c", "tenant": 1}`, `{"metadata": {"tenant": 2, "x": [1]}}`,
		`{"correlation_id": null, "causation_id": "", "traceparent": null, "metadata": null}`, `{"correlation_id": 7, "metadata": "text"}`,
		`{"metadata": {"y": null, "correlation_id": "inner"}}`, `{"a": "` + strings.Repeat("a", 9000) + `"}`, `{"b": "` + strings.Repeat("b", 9000) + `"}`,
	}
	for _, first := range contexts {
		for _, second := range contexts {
			stream := uuid.NewString()
			shop.Exec(`SELECT lanternist.context('` + first + `'); SELECT lanternist.context('` + second + `');
				SELECT lanternist.append('` + stream + `', 0, '[{"type": "t"}]')`)
			want := logged.ParseContext(logged.MergeContext([]byte(first), []byte(second)))
			var same bool
			err := shop.Pool.QueryRow(ctx, `SELECT (correlation_id, causation_id, metadata ->> 'traceparent', metadata - 'traceparent')
				IS NOT DISTINCT FROM (nullif($2, ''), nullif($3, ''), nullif($4, ''), nullif($5, '')::jsonb) FROM lanternist.events WHERE stream = $1`,
				stream, want.CorrelationID, want.CausationID, want.TraceParent, string(want.Metadata)).Scan(&same)
			if err != nil || !same {
				t.Errorf("%.100s, then %.100s: the stored context differs; error: %v", first, second, err)
			}
		}
	}
}

func TestRepetitionWithAnotherContext(t *testing.T) {
	shop, ctx := processtest.New(t, devstack.Postgres(t)), t.Context()
	store, e := eventstore.New(shop.Pool), eventstore.Event{ID: uuid.New(), Type: "t", CausationID: "own", Metadata: []byte(`{"a": 1}`)}
	first := eventstore.WithContext(ctx, logged.Context{CorrelationID: "first", CausationID: "shared", Metadata: []byte(`{"a": 0, "b": 2}`)})
	err := pgx.BeginFunc(ctx, shop.Pool, func(tx pgx.Tx) error {
		_, err := eventstore.AppendIn(first, tx, "s", 0, e)
		return err
	})
	_, again := store.Append(eventstore.WithContext(ctx, logged.Context{CorrelationID: "second", TraceParent: "x"}), "s", 0, e)
	_, next := store.Append(ctx, "s", 1, eventstore.Event{Type: "t"})
	if err := errors.Join(err, again, next); err != nil {
		t.Fatal(err)
	}
	got := shop.Text("SELECT concat_ws(' ', version, correlation_id, causation_id, metadata) FROM lanternist.events ORDER BY version")
	if want := `1 first own {"a": 1, "b": 2} 2`; got != want {
		t.Errorf("stored %s, want %s", got, want)
	}
	for _, other := range []eventstore.Event{{Metadata: []byte(`{"a": 2}`)}, {Metadata: []byte(`[]`)}, {CorrelationID: "other"}, {CausationID: "other"}} {
		other.ID, other.Type = e.ID, e.Type
		if _, err := store.Append(ctx, "s", 0, other); !errors.Is(err, eventstore.ErrStored) {
			t.Errorf("%+v: %v", other, err)
		}
	}
	for _, invalid := range []logged.Context{{Metadata: json.RawMessage("{")}, {CausationID: strings.Repeat("x", logged.MaxContext)}, {CausationID: "\x00"}} {
		if _, err := store.Append(eventstore.WithContext(ctx, invalid), "s", 0, e); !errors.Is(err, eventstore.ErrInvalid) {
			t.Errorf("an invalid context: %v", err)
		}
	}
}
