package events

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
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

// tableHistory is a views.History of one table.
type tableHistory []*row.Schema

func (h tableHistory) Versions(uint32) []*row.Schema     { return h }
func (h tableHistory) Latest(uint32) (*row.Schema, bool) { return h[len(h)-1], true }

func TestFilterOfADroppedColumn(t *testing.T) {
	defs, err := views.Parse("v.yaml", []byte(`view: v
from: people
fields:
  boss: {one: people, on: {id: boss_id}, fields: {id: , age: , country: {column: land}}}
  staff: {many: people, on: {boss_id: id}, fields: {id: , age: , country: {column: land}}}
postgres: {}
`))
	if err != nil {
		t.Fatal(err)
	}
	before := row.Schema{OID: 1, Namespace: "public", Name: "people", Key: []int{0}}
	for _, name := range []string{"id", "boss_id", "age", "land"} {
		before.Width++
		before.Columns = append(before.Columns, row.Column{Name: name, Number: before.Width, Type: row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}})
	}
	after := before
	after.Columns = before.Columns[:2]
	compile := func(def *views.Definition, table *row.Schema) *views.View {
		compiled, err := views.Compile([]*views.Definition{def}, []*row.Schema{table})
		if err != nil {
			t.Fatal(err)
		}
		return compiled[0]
	}
	v := compile(defs[0].After(views.Precedent{Names: compile(defs[0], &before).Names(tableHistory{&before, &after})}), &after)
	for when, want := range map[string]string{
		"data.document.boss.country == 1":                "the field boss.country shows the dropped column public.people.land",
		"data.document.boss.age == 1":                    "the field boss.age shows the dropped column public.people.age",
		"data.document.staff.exists(s, s.country == 1)":  "the field staff shows the dropped column public.people.land",
		"data.document.staff.exists(s, s.id == 1)":       "",
		"data.document.boss.id == 1 && data.id != 'age'": "",
		"data.document.boss != null":                     "",
	} {
		if got := (viewVersions{file: defs[0], hash: v.Hash(), served: v}).misfit(relay.Rules{When: when}); got != want {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
	// The file is the same, but the types of the earlier generation are not known.
	earlier := viewVersions{file: defs[0], hash: "earlier", stored: defs[0].Source(), wanted: v, served: v}
	if earlier.misfit(relay.Rules{When: "data.document.boss.id == 1"}) == "" {
		t.Error("the filter reads the documents of a generation that is no longer served")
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
