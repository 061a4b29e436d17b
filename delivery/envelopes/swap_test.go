package envelopes_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
)

// write commits an order, and an item with the same values. Their second column is 10 more than the number of the
// commit, and their third is 20 more.
func (d *deployment) write(orders, items *row.Schema) {
	n := d.commits + 1
	d.commit(insert(orders, n, 10+n, 20+n), insert(items, n, 10+n, 20+n))
}

// migrate makes some columns the present ones of a table. Like the registry, it returns to an identical definition. If
// the columns begin with "?", no check of the catalog has seen them, so their numbers are only likely.
func (d *deployment) migrate(oid uint32, name, columns string) *row.Schema {
	columns, isUnseen := strings.CutPrefix(columns, "?")
	s := d.define(oid, name, columns)
	for i := 0; isUnseen && i < len(s.Columns); i++ {
		s.Width, s.Columns[i].Likely, s.Columns[i].Number = 0, s.Columns[i].Number, 0
	}
	for _, was := range d.versions(oid) {
		if was != s && fmt.Sprint(was.Columns) == fmt.Sprint(s.Columns) {
			s, d.known = was, d.known[:len(d.known)-1]
			break
		}
	}
	return s
}

func TestRuleReadsTheColumnsOfItsApply(t *testing.T) {
	const ab, ba = "id a b", "id b a"
	// A step is a migration followed by a change, "apply" or "start" with the column that the rule names, or what a
	// reader of all changes gets.
	for name, steps := range map[string][]string{
		"the old rule waits":          {ab, "apply a", ba, "=11 waits", "start a", "=11 waits"},
		"the corrected rule":          {ab, "apply a", ba, "apply b", ba, "=11 12 13", "start b", "apply b", "=11 12 13"},
		"corrected while stopped":     {ab, "apply a", ba, "start b", "=11 12"},
		"the same rule again":         {ab, "apply a", ba, "apply a", ab, "=11 22 13"},
		"a new rule":                  {ab, ba, "apply b", "=11 12"},
		"swapped back":                {ab, "apply a", ba, "apply b", "=11 12", ab, "=11 12 waits", "apply a", "=11 12 13"},
		"names move on":               {ab, "apply a", "id b c", "apply b", "=11 12"},
		"another column has the name": {ab, "apply a", "id old a", "=11 22", "id old c", "apply c", "=11 22 23"},
		"two renames":                 {ab, "apply a", "?id c b", "id e b", "=11 waits", "apply e", "=11 12 13"},
		"renamed and back":            {ab, "apply a", "?id c b", ab, "=11 12 13"},
		"a rename is taken back":      {ab, "id c b", "apply c", ab, "=waits"},
	} {
		for part, c := range map[string]struct{ rule, data string }{
			"data": {"data: after.%s", "%s"},
			"with": {"with: {l: {rows: public.items, on: {id: id}, data: row.%s}}", `{"l":[%s]}`},
			"on":   {"with: {l: {rows: public.items, on: {%[1]s: %[1]s}, data: row.%[1]s}}", `{"l":[%s]}`},
		} {
			t.Run(name+"/"+part, func(t *testing.T) {
				d := newDeployment(t)
				for _, step := range steps {
					verb, column, _ := strings.Cut(step, " ")
					rule := "on: public.orders, " + fmt.Sprintf(c.rule, column)
					switch want, isRead := strings.CutPrefix(step, "="); {
					case isRead:
						words := strings.Fields(want)
						for i, word := range words {
							if word != "waits" {
								words[i] = fmt.Sprintf(c.data, word)
							}
						}
						d.read(d.reader("order.placed"), strings.Join(words, " "))
					case verb == "apply":
						d.apply(rule)
					case verb == "start":
						d.adopt(nil, rule)
					default:
						d.catalog = []*row.Schema{d.migrate(1, "orders", step), d.migrate(2, "items", step)}
						d.write(d.catalog[0], d.catalog[1])
					}
				}
			})
		}
	}
}

func TestEachWayToNameAColumnFollowsASwap(t *testing.T) {
	for data, want := range map[string]string{
		"'b' in changed":                     "true",
		"has(before.b)":                      "false",
		"(after == null ? before : after).b": "7",
		"after.?b.orValue(0)":                "7",
	} {
		d := newDeployment(t)
		d.commit(update(d.define(1, "orders", "id a b"), []any{1, nil, 1}, []any{1, 7, 1}))
		d.define(1, "orders", "id b a")
		d.apply(fmt.Sprintf("on: public.orders, data: %q", data))
		d.read(d.reader("order.placed"), want)
	}
}

func TestRuleWaitsAtASwapOfItsOwnColumns(t *testing.T) {
	d := newDeployment(t)
	first := d.define(1, "orders", "id a b c")
	d.apply("on: public.orders, data: after.a")
	d.commit(insert(d.define(1, "orders", "id a c b"), 1, 5, 6, 7))
	d.read(d.reader("order.placed"), "5")

	swapped := d.define(1, "orders", "id b a c")
	d.catalog = []*row.Schema{first, swapped} // the stream is ahead of the check of the catalog
	d.commit(insert(swapped, 2, 5, 6, 7))
	d.read(d.reader("order.placed"), "5 waits")
	const want = `data reads the column "a" of public.orders, which has swapped names with "b"`
	if reasons := d.translator.Unfit([]*row.Schema{swapped}); len(reasons) != 1 || !strings.Contains(reasons[0], want) {
		t.Errorf("the reasons are %q", reasons)
	}
}

func TestOutboxWaitsAtASwap(t *testing.T) {
	for want, columns := range map[string]map[string]string{"5 7": {"payload": "note"}, "5 8": nil} {
		d := newDeployment(t)
		sent := d.define(1, "sent", "id aggregateid type payload note")
		d.apply("", envelopes.Outbox{Table: "public.sent"})
		d.commit(insert(sent, 1, 1, "order.placed", 5, 6))
		d.commit(insert(d.define(1, "sent", "id aggregateid type note payload"), 2, 1, "order.placed", 7, 8))
		d.adopt(nil, "", envelopes.Outbox{Table: "public.sent"})
		d.read(d.reader("order.placed"), "5 waits")
		d.apply("", envelopes.Outbox{Table: "public.sent", Columns: columns})
		d.read(d.reader("order.placed"), want)
	}
}

// migrateHistory converts the stored history from format 1.
func (d *deployment) migrateHistory() {
	var h envelopes.History
	d.check(json.Unmarshal(d.stored, &h))
	h, err := h.Migrate(envelopes.Config{Tables: d.present, Versions: d.versions}, d.present())
	d.check(err)
	d.stored, err = json.Marshal(h)
	d.check(err)
}

func TestMigratedHistoryKeepsTheEvents(t *testing.T) {
	d := newDeployment(t)
	for _, columns := range []string{"id a b", "id old a"} {
		d.commit(insert(d.define(1, "orders", columns), 1, 5, 6))
	}
	d.stored = []byte(`{"rules":[{"text":"event: \"order.placed\"\nversion: 1\nname: \"order.placed\"\n` +
		`on: {\"public.orders\": [insert]}\ndata: \"after.a\"\n","since":1}]}`)
	d.migrateHistory()
	d.adopt(nil, "on: {public.orders: insert}, data: after.a")
	d.read(d.reader("order.placed"), "5 6")
}
