package relay

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

func envelope(data string) *event.Envelope {
	return &event.Envelope{
		ID: "e1", Type: "payment.received", Version: 1, Subject: "payment-42", AggregateType: "payment", AggregateID: "42", Data: json.RawMessage(data),
	}
}

func TestSelection(t *testing.T) {
	german := map[string]any{"detail": map[string]any{"country": []any{"DE"}}}
	for _, test := range []struct {
		rules  Rules
		data   string
		want   bool
		reason string // part of what Explain says if the event is not selected
	}{
		{Rules{}, `{}`, true, ""},
		{Rules{When: "data.amount > 1000"}, `{"amount":1000.01}`, true, ""},
		{Rules{When: "data.amount > 1000"}, `{"amount":1000}`, false, "is false"},
		{Rules{When: "data.amount > 1000"}, `{"total":2000}`, false, "is false"},
		{Rules{When: "event_type.startsWith('payment.') && aggregate_id == '42'"}, `{}`, true, ""},
		{Rules{Pattern: german}, `{"country":"DE"}`, true, ""},
		{Rules{Pattern: german}, `{"country":"AT"}`, false, "detail.country"},
		{Rules{Pattern: german, When: "data.amount > 1000"}, `{"country":"DE","amount":1}`, false, "when"},
	} {
		route, err := NewRoute(test.rules)
		if err != nil {
			t.Fatal(err)
		}
		e := envelope(test.data)
		got, err := route.selects(&variables{envelope: e})
		if err != nil || got != test.want {
			t.Errorf("%+v selects %s: %t (%v), want %t", test.rules, test.data, got, err, test.want)
		}
		if reasons := strings.Join(route.Explain(e), "\n"); !strings.Contains(reasons, test.reason) || (reasons == "") != test.want {
			t.Errorf("%+v explains %s with %q", test.rules, test.data, reasons)
		}
	}
}

// A condition that cannot be evaluated is no reason to skip an event without a word.
func TestConditionOfAnotherType(t *testing.T) {
	route, err := NewRoute(Rules{When: "data.amount > 1000"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := route.selects(&variables{envelope: envelope(`{"amount":"much"}`)}); sink.Class(err) != sink.Permanent {
		t.Errorf("error %v, want a permanent one", err)
	}
}

func TestWrongRules(t *testing.T) {
	_, err := NewRoute(Rules{When: "data.amount >", Pattern: map[string]any{"detail": 1}, Key: "subjct", Topic: "orders.{data.country"})
	if err == nil {
		t.Fatal("no error")
	}
	for _, part := range []string{"when: ", "pattern: ", "key: ", "subjct", "topic: "} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error does not name %q: %v", part, err)
		}
	}
	if _, err := NewRoute(Rules{When: "subject"}); err == nil || !strings.Contains(err.Error(), "want a bool") {
		t.Errorf("a condition that is a text: %v", err)
	}
}

func TestMessages(t *testing.T) {
	binary := Capabilities{Binding: Binding{Prefix: "ce_", ContentType: "content-type"}}
	for _, test := range []struct {
		name                      string
		rules                     Rules
		preset                    Preset
		limits                    Capabilities
		topic, key, header, value string
		body                      string
	}{
		{"binary", Rules{}, CloudEvents, binary, "", "payment-42", "ce_id", "e1", `{"country":"DE"}`},
		{"structured", Rules{Key: "data.country"}, CloudEvents, Capabilities{}, "", "DE", "", "", `"specversion":"1.0"`},
		{"topic", Rules{Topic: "payments.{data.country}.v{event_version}"}, CloudEvents, binary, "payments.DE.v1", "payment-42", "content-type", "application/json", ""},
		{"header", Rules{Headers: map[string]string{"to": "in {data.country}"}}, CloudEvents, binary, "", "payment-42", "to", "in DE", ""},
		{"header of a missing field", Rules{Headers: map[string]string{"to": "in {data.city}"}}, CloudEvents, Capabilities{}, "", "payment-42", "", "", ""},
		{"escaped header", Rules{Headers: map[string]string{"to": `{"a %20\r\nü"}`}}, CloudEvents, Capabilities{Binding: Binding{Escape: true}}, "", "payment-42", "to", "a %2520%0D%0A%C3%BC", ""},
		{"Debezium with a key", Rules{Key: "data.country"}, Debezium, binary, "outbox.event.payment", "DE", "id", "e1", ""},
		{"Debezium", Rules{}, Debezium, binary, "outbox.event.payment", "42", "id", "e1", `{"country":"DE"}`},
	} {
		t.Run(test.name, func(t *testing.T) {
			route, err := NewRoute(test.rules)
			if err != nil {
				t.Fatal(err)
			}
			c, v := newEncoder(route, test.preset, test.limits.Binding), &variables{envelope: envelope(`{"country":"DE"}`)}
			var m Message
			order, err := c.order(&Change{}, v)
			if m.Key = order.Key; err == nil {
				err = c.encode(&m, v.envelope, v, false)
			}
			if err != nil || m.Topic != test.topic || m.Key != test.key || !strings.Contains(string(m.Body), test.body) {
				t.Fatalf("got %+v with body %s (%v)", m, m.Body, err)
			}
			found := test.header == "" && len(m.Headers) == 0
			for _, h := range m.Headers {
				found = found || h == Header{test.header, test.value}
			}
			if !found {
				t.Errorf("headers %v, want %s: %s", m.Headers, test.header, test.value)
			}
		})
	}
}

func TestDebeziumWithoutPayload(t *testing.T) {
	for _, tombstones := range []bool{false, true} {
		c, v := newEncoder(&Route{}, Debezium, Binding{}), &variables{envelope: envelope("null")}
		c.tombstones = tombstones
		var m Message
		if err := c.encode(&m, v.envelope, v, false); err != nil || (m.Body == nil) != tombstones || (m.ContentType == "") != tombstones {
			t.Errorf("tombstones %t: the body is %q, of type %q: %v", tombstones, m.Body, m.ContentType, err)
		}
	}
}

func TestInvalidHeaders(t *testing.T) {
	_, err := NewRoute(Rules{Headers: map[string]string{"a b": "x", "CE-id": "x", "tenant": "{metadata."}})
	for _, want := range []string{`"a b" is not a name`, "CE-id is reserved", "headers.tenant"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
	for limit, most := range map[int]int{0: maxHeaders, 6: 6, NoHeaders: 0} {
		if c := (Capabilities{MaxHeaders: limit}); c.CheckHeaders(most) != nil || c.CheckHeaders(most+1) == nil {
			t.Errorf("MaxHeaders %d does not allow exactly %d", limit, most)
		}
	}
}

func TestImpossible(t *testing.T) {
	for _, test := range []struct {
		rules       Rules
		types, want string
	}{
		{Rules{When: "data.n > 1 && false"}, "", "when matches no event"},
		{Rules{When: "data.n > 1 && event_type == 'a.x'"}, "a.y a.z", "when matches no event"},
		{Rules{When: "data.n > 1 && event_type == 'a.x'"}, "a.x a.y", ""},
		{Rules{When: "event_type == 'a.x'"}, "a.*", ""},
		{Rules{When: "has(data.n)"}, "a.x", ""},
		{Rules{When: "subject in ['a', 'b']"}, "a.x", ""},
		{Rules{When: "data.tags.exists(t, t == 'a')"}, "a.x", ""},
		{Rules{Pattern: map[string]any{"country": []any{"DE"}}}, "", "no field country"},
		{Rules{Pattern: map[string]any{"detail.country": []any{"DE"}}}, "", ""},
	} {
		route, err := NewRoute(test.rules)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(route.Impossible(strings.Fields(test.types)), "; ")
		if !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%+v for %q: %q, want %q", test.rules, test.types, got, test.want)
		}
	}
}
