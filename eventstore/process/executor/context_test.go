package executor

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

func TestInheritedMetadata(t *testing.T) {
	const both = `{"tenant": 12345678901234567890, "email": "a@example.com"}`
	largest := `{"a":"` + strings.Repeat("x", maxMetadata-len(`{"a":""}`)) + `"}`
	for name, test := range map[string]struct {
		all               bool
		list, given, want string
	}{
		"all":             {true, "", both, `{"email":"a@example.com","tenant":12345678901234567890}`},
		"may be personal": {false, "", both, ""},
		"listed":          {false, "metadata: [tenant, absent]", both, `{"tenant":12345678901234567890}`},
		"empty list":      {true, "metadata: []", both, ""},
		"reserved":        {true, "", `{"lanternist.key": "k", "Process_Depth": 9, "traceparent": "bad"}`, ""},
		"no object":       {true, "", `[1]`, ""},
		"no jsonb":        {true, "", `{"a": ["\u0000"], "\u0000": 1, "b": 1e999999, "c": "\ud800"}`, "{\"c\":\"\ufffd\"}"},
		"largest":         {true, "", largest, largest},
		"too large":       {true, "", `{"z":1,` + largest[1:], `{"z":1}`},
	} {
		all, err := processfile.Parse("p.yaml", []byte(checkout+"\n"+test.list))
		if err != nil {
			t.Fatal(err)
		}
		d := &Decider{process: all[0], x: &Executor{allMetadata: test.all, log: slog.New(slog.DiscardHandler)}}
		if got := string(d.inherit(&event.Envelope{Metadata: []byte(test.given)}, process.Trace{})); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
	if _, err := processfile.Parse("p.yaml", []byte(checkout+"\nmetadata: [lanternist.key]")); err == nil {
		t.Error("a reserved member is accepted")
	}
}

// Instance 1 is undone by an operator. Instance 2 withdraws a call.
func TestContextOutlastsACrash(t *testing.T) {
	r := newBankRig(t, checkout+"\nmetadata: [tenant]")
	begin := func(key string) {
		r.must(r.deciders[0].Handle(t.Context(), []event.Envelope{{
			ID: key, Type: "begun", Time: time.Now(), Data: []byte(`{"order_id": ` + key + `, "total": 19.99}`),
			CorrelationID: "req", Metadata: []byte(`{"tenant": "ü", "email": "a@example.com"}`),
		}}))
		r.crash()
	}
	begin("1")
	r.settle()
	r.ask("1", "undo", "")
	begin("2")
	r.send(2, "withdrawn")
	r.received(charged, refunded)
	r.expect("withdrawn", "SELECT data ->> 'reason' FROM lanternist.events WHERE type = 'process.refused'")
	r.expect(`req{"tenant": "ü"}`, "SELECT DISTINCT concat(correlation_id, metadata - 'process_depth') FROM lanternist.events WHERE stream LIKE 'p-%'")
	for _, h := range r.headers {
		if h.Get("Ce-Metadata") != "{%22tenant%22:%22%C3%BC%22}" || h.Get("Ce-Causationid") != h.Get("Idempotency-Key") {
			t.Errorf("the headers are %v", h)
		}
	}
}
