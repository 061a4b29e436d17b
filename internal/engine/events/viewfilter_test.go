package events

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/relay"
	"github.com/lanternist/lanternist/views"
)

func TestFilterFitsGeneration(t *testing.T) {
	type object = map[string]any
	const file = `view: v
from: orders
where: row.total > 0
fields:
  status:
  total:
  customer: {one: customers, on: {id: customer_id}, fields: {id: , name: }}
  lines: {many: items, on: {order_id: id}, fields: {qty: , price: }}
postgres: {}
`
	defs, err := views.Parse("v.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	paid := relay.Rules{When: "data.document.status == 'paid'"}
	name := relay.Rules{Pattern: object{"detail": object{"document": object{"customer": object{"name": []any{"paid"}}}}}}
	lines := relay.Rules{When: "data.document.lines.exists(l, l.qty > 1)"}
	for _, c := range []struct {
		rules        relay.Rules
		inFile, live string
		waits        bool
	}{
		{paid, "status:", "state: {column: status}", true},
		{paid, "status:", "status: {column: phase}", true},
		{paid, "from: orders", "from: drafts", true},
		{paid, "total:\n", "sum: {column: total}\n", false},
		{paid, "> 0", "> 1", false},
		{paid, file, "", true},
		{relay.Rules{When: "data.id != '1'"}, file, "", false},
		{relay.Rules{When: "'status' in data.document"}, "status:", "state:", true},
		{relay.Rules{When: "'status' in data.document"}, "total:\n", "sum:\n", false},
		{relay.Rules{When: "!has(data.document.old)"}, "total:\n", "old:\n", true},
		{relay.Rules{Headers: map[string]string{"x-status": "{data.document.status}"}}, "status:", "state:", true},
		{name, "name: ", "title: ", true},
		{name, "customer_id", "payer_id", true},
		{name, "{id: , ", "{", false},
		{lines, "qty: ", "count: ", true},
		{lines, ", price: ", "", false},
	} {
		why := viewVersions{file: defs[0], stored: strings.Replace(file, c.inFile, c.live, 1)}.misfit(c.rules)
		if why != "" != c.waits || c.live != "" && why == "the fields are not known" {
			t.Errorf("%+v with %q for %q: %q, want waiting %t", c.rules, c.live, c.inFile, why, c.waits)
		}
	}
}

// Later releases must read and write these texts, or they would send documents after an upgrade.
func TestStoredFilter(t *testing.T) {
	const stored = `{"when":"data.id != '1'","pattern":{"data":{"document":{"n":[9007199254740993]}}}}`
	type object = map[string]any
	text, err := filterText(&config.Consumer{When: "data.id != '1'", Pattern: object{"data": object{"document": object{"n": []any{9007199254740993}}}}})
	if err != nil || text != stored {
		t.Errorf("%s, want %s: %v", text, stored, err)
	}
	route, err := parseFilter(stored)
	if err != nil {
		t.Fatal(err)
	}
	for data, want := range map[string]int{`{"id":"2","document":{"n":9007199254740993}}`: 0, `{"id":"1","document":{"n":1}}`: 2} {
		if reasons := route.Explain(&event.Envelope{Data: []byte(data)}); len(reasons) != want {
			t.Errorf("%s: %q, want %d reasons", data, reasons, want)
		}
	}
}
