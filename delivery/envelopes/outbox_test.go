package envelopes_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
)

const uuid = "0d9e1f2a-3b4c-4d5e-8f60-718293a4b5c6"

var debezium = table(1, "public", "outbox", column("id", row.UUID), column("aggregatetype", row.String), column("aggregateid", row.String),
	column("type", row.String), column("payload", row.JSON), column("tenant", row.Int))

func TestOutboxOfDebeziumsShape(t *testing.T) {
	cfg := envelopes.Config{Outboxes: []envelopes.Outbox{{Table: "public.outbox"}}}
	row := []any{uuid, "order", "42", "order.placed", `{"order_id": 42}`, 7}
	got := said(t, cfg, tables{debezium}, transaction(1,
		message("lanternist.context", `{"correlation_id":"req-1","user_id":3}`),
		insert(debezium, row...),
		deletion(debezium, row...),
		insert(debezium, uuid, "order", "43", "order.cancelled", nil, nil),
	))
	compare(t, got,
		uuid+` order.placed v1 order-42 {"order_id":42} {"tenant":7,"user_id":3} req-1||`,
		uuid+` order.cancelled v1 order-43 null {"user_id":3} req-1||`,
	)
	if got[0].Place.Index != 0 || got[0].Transaction.Index != 1 || got[0].Transaction.Count != 3 || string(got[0].Key) != `{"id":"`+uuid+`"}` {
		t.Errorf("%+v", got[0])
	}
}

func TestOutboxWithNamesOfItsOwn(t *testing.T) {
	events := table(1, "app", "events", column("no", row.Int), column("kind", row.String), column("about", row.String), column("body", row.String),
		column("v", row.Int), column("request", row.String), column("metadata", row.JSON), column("trace", row.String))
	cfg := envelopes.Config{Outboxes: []envelopes.Outbox{{Table: "app.events", Columns: map[string]string{
		"id": "no", "type": "kind", "aggregateid": "about", "payload": "body", "version": "v", "correlation_id": "request", "tracingspancontext": "trace",
	}}}}
	got := said(t, cfg, tables{events}, transaction(1,
		insert(events, 1, "order.placed", "42", "{\"a\":\n 1}", 3, "req-1", `{"tenant": 7}`, "#now\ntraceparent=00-1-2-01\n"),
		insert(events, 2, "order.noted", "42", "ring twice", nil, nil, nil, nil),
		insert(events, 3, nil, "42", "{}", 0, nil, nil, nil),
	))
	compare(t, got[:2],
		`1 order.placed v3 42 {"a":1} {"tenant":7} req-1||00-1-2-01`,
		`2 order.noted v1 42 "ring twice"  ||`,
	)
	if e := got[2]; e.Type != "app.events.created" || !strings.Contains(string(e.Metadata), `row of app.events is no event: it has no type\nits version is 0`) {
		t.Errorf("a row without type is %s", short(&e))
	}
}

func TestOutboxOfAnotherTable(t *testing.T) {
	cfg := envelopes.Config{Outboxes: []envelopes.Outbox{{Table: "public.outbox", Columns: map[string]string{"type": "tpye"}}}}
	got := said(t, cfg, tables{debezium}, transaction(1, insert(debezium, uuid, "order", "42", "order.placed", `{}`, 7)))
	if len(got) != 1 || got[0].Type != "outbox.created" || !strings.Contains(string(got[0].Metadata), `did you mean \"type\"?`) {
		t.Errorf("%s", short(&got[0]))
	}
	for _, o := range []envelopes.Outbox{{Table: "outbox"}, {Table: "public.outbox", Columns: map[string]string{"aggregate_id": "x"}}} {
		if _, err := envelopes.New(envelopes.Config{Outboxes: []envelopes.Outbox{o}}, source, nil); err == nil {
			t.Errorf("%+v is taken", o)
		} else if o.Columns != nil && !strings.Contains(err.Error(), `did you mean "aggregateid"`) {
			t.Error(err)
		}
	}
}

func TestMessagesAreEvents(t *testing.T) {
	large := `{"note":"` + strings.Repeat("x", 20000) + `"}`
	got := said(t, envelopes.Config{}, nil, transaction(1,
		message("lanternist.event", `{"event_id":"e1","type":"order.placed","version":2,"subject":"order-42","data":{"a": 1},"metadata":null,"correlation_id":"c"}`),
		message("lanternist.event", `{"type":"order.placed","tenant":7}`),
		message("lanternist.event", `order placed`),
		message("lanternist.event", `{"event_id":"e2","version":"x"}`),
		message("audit", "by hand"),
		message("lanternist.context", large),
	))
	compare(t, got[:2],
		`e1 order.placed v2 order-42 {"a":1}  c||`,
		`6604d4e417a9bac0-00000000000003e8-1 order.placed v1  null {"tenant":7} ||`,
	)
	for i, want := range []string{"no JSON object", "its version", "", "at most 16384"} {
		if e := got[2+i]; e.Type != "message" || (want != "") != strings.Contains(string(e.Metadata), "lanternist.problems") || !strings.Contains(string(e.Metadata), want) {
			t.Errorf("message %d: %.300s", 2+i, short(&e))
		}
	}
}

func TestStreamsOfTheEventStore(t *testing.T) {
	events := table(1, "lanternist", "events", column("position", row.Int), column("stream", row.String), column("version", row.Int),
		column("event_id", row.UUID), column("type", row.String), column("type_version", row.Int), column("data", row.JSON), column("metadata", row.JSON),
		column("correlation_id", row.String), column("causation_id", row.String), column("recorded_at", row.TimestampTZ))
	events.Key = []int{1, 2}
	got := said(t, envelopes.Config{}, tables{events}, transaction(1,
		insert(events, 9, "order-42", 3, uuid, "order.placed", 2, `{"order_id": 42}`, `{"tenant": 7}`, "c", "b", "2026-03-01 12:00:00+00"),
	))
	compare(t, got, uuid+` order.placed v2 order-42 {"order_id":42} {"tenant":7} c|b|`)
	if string(got[0].Key) != `{"stream":"order-42","version":3}` {
		t.Errorf("its key is %s", got[0].Key)
	}
}

// Candidates skips other types. translated checks that it never skips a wanted one.
func TestCandidates(t *testing.T) {
	translator, err := envelopes.New(envelopes.Config{Outboxes: []envelopes.Outbox{{Table: "public.outbox"}}}, source, nil)
	if err != nil {
		t.Fatal(err)
	}
	has := translator.Candidates(func(name string) bool { return name == "order.placed" }, false)
	placed, paid := insert(debezium, uuid, "order", "1", "order.placed"), insert(debezium, uuid, "order", "1", "order.paid")
	if other := insert(orders, 1); !has(&placed) || has(&paid) || has(&other) || !has(&placed) {
		t.Errorf("placed %t, paid %t, another table %t", has(&placed), has(&paid), has(&other))
	}
}
