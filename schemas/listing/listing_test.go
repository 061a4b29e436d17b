package listing_test

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/schemas/listing"
)

// definitions returns those of a table that got a column, and was renamed.
func definitions() []*row.Schema {
	id := row.Column{Name: "id", Type: row.Type{Name: "bigint", Class: row.Int}, NotNull: true}
	note := row.Column{Name: "note", Type: row.Type{Name: "text", Class: row.String}}
	return []*row.Schema{
		{ID: 1, Version: 1, OID: 1, Namespace: "public", Name: "orders", Key: []int{0}, Columns: []row.Column{id}},
		{ID: 2, Version: 2, OID: 1, Namespace: "public", Name: "orders", Key: []int{0}, Columns: []row.Column{id, note}},
		{ID: 3, Version: 2, OID: 1, Namespace: "sales", Name: `odd "orders"`, Key: []int{0}, Columns: []row.Column{id, note}},
	}
}

// all returns the shop's declared types and those of a table.
func all(t *testing.T) []listing.Entry {
	t.Helper()
	r, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	derived, err := listing.Derived(definitions())
	if err != nil {
		t.Fatal(err)
	}
	return listing.Join(listing.Declared(r), derived, listing.BuiltIn())
}

func TestEntries(t *testing.T) {
	versions := map[string][]int{}
	names := []string{}
	for _, e := range all(t) {
		names = append(names, e.Type)
		for _, v := range e.Versions {
			versions[e.Type] = append(versions[e.Type], v.Version)
		}
	}
	if !slices.IsSorted(names) {
		t.Errorf("not in order: %q", names)
	}
	for name, want := range map[string][]int{"order.placed": {1, 2, 3}, "orders.created": {1, 2}, "orders.truncated": {1, 2}, `sales.odd "orders".updated`: {2}} {
		if !slices.Equal(versions[name], want) {
			t.Errorf("%s has versions %v, want %v", name, versions[name], want)
		}
	}
}

// compile compiles a schema; a part of the document when at is not empty.
func compile(t *testing.T, document []byte, at string) *jsonschema.Schema {
	t.Helper()
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(document))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	c.AssertFormat()
	if err := c.AddResource("test:///document.json", doc); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile("test:///document.json" + at)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestAsyncAPI: the document keeps to the official schema of AsyncAPI 3, and the payload of a message describes the
// events that consumers get.
func TestAsyncAPI(t *testing.T) {
	document, err := listing.AsyncAPI(all(t), "1.2.3")
	if err != nil {
		t.Fatal(err)
	}
	official, err := os.ReadFile("testdata/asyncapi-3.0.0.json")
	if err != nil {
		t.Fatal(err)
	}
	schema := compile(t, official, "")
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(document))
	if err != nil {
		t.Fatal(err)
	}
	if err := schema.Validate(value); err != nil {
		t.Fatal(err)
	}
	value.(map[string]any)["channels"] = []any{}
	if schema.Validate(value) == nil {
		t.Error("the official schema allows anything")
	}

	// Without a format these schemas would be read as Draft 07, which does not know all of their keywords.
	components := value.(map[string]any)["components"].(map[string]any)
	for name, s := range components["schemas"].(map[string]any) {
		if s.(map[string]any)["schemaFormat"] != "application/schema+json;version=draft-2020-12" {
			t.Errorf("schema %s has no format", name)
		}
	}
	for name, m := range components["messages"].(map[string]any) {
		if m.(map[string]any)["payload"].(map[string]any)["schemaFormat"] != "application/schema+json;version=draft-2020-12" {
			t.Errorf("the payload of %s has no format", name)
		}
	}

	checkBuiltIn(t, document)
	for _, member := range []string{"", "/schema"} { // readers know one form or the other
		checkPlaced(t, compile(t, document, "#/components/messages/order.placed.v3/payload"+member))
	}
}

// checkPlaced checks that the payload of order.placed accepts only valid events.
func checkPlaced(t *testing.T, placed *jsonschema.Schema) {
	t.Helper()
	for data, ok := range map[string]bool{
		`{"order_id":1,"customer":{"id":2},"total":{"amount":9.90,"currency":"EUR"}}`: true,
		`{"order_id":1,"customer":{"id":2},"total":{"amount":9.90,"currency":"XXX"}}`: false,
	} {
		e := event.Envelope{ID: "1-2-3", Type: "order.placed", Version: 3, Time: time.Unix(1e9, 0), Source: "lanternist://1/shop", Subject: "public.orders/1", Data: json.RawMessage(data)}
		text, err := jsonschema.UnmarshalJSON(bytes.NewReader(e.AppendJSON(nil)))
		if err != nil {
			t.Fatal(err)
		}
		if err := placed.Validate(text); (err == nil) != ok {
			t.Errorf("%s: %v", data, err)
		}
	}
}

// checkBuiltIn checks that the built-in events match their descriptions.
func checkBuiltIn(t *testing.T, document []byte) {
	t.Helper()
	gap, err := event.NewGap(event.GapInfo{Reasons: []string{"slot-lost"}, What: []string{"the slot is gone"}, From: "0/1", To: "0/2", Epoch: "1-1", Accepted: time.Unix(1e9, 0)})
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range []event.Event{gap, {Op: event.Message, Prefix: "audit", Content: []byte("text")}, {Op: event.Message, Prefix: "audit", Content: []byte{0xff}}} {
		e.Transaction = &event.Transaction{CommitTime: time.Unix(1e9, 0)}
		envelope := e.Envelope(event.Source{SystemID: "1", Database: "shop"})
		text, err := jsonschema.UnmarshalJSON(bytes.NewReader(envelope.AppendJSON(nil)))
		if err != nil {
			t.Fatal(err)
		}
		if err := compile(t, document, "#/components/messages/"+envelope.Type+".v1/payload/schema").Validate(text); err != nil {
			t.Errorf("%s: %v", envelope.AppendJSON(nil), err)
		}
	}
}
