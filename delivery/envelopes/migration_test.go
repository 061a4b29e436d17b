package envelopes_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// deployment has a journal whose tables migrate, and whose rules are replaced.
type deployment struct {
	t          *testing.T
	known      tables
	catalog    []*row.Schema // the present definitions; nil: the last of known
	journal    *journal.Journal
	commits    int
	stored     []byte // the history
	translator *envelopes.Translator
}

func newDeployment(t *testing.T) *deployment {
	d := &deployment{t: t, known: make(tables, 16), stored: []byte("{}")}
	d.journal, d.known = openJournal(t, d.known), d.known[:0]
	return d
}

// define registers a definition of a table. Columns are in the order of their numbers, and "-" is a dropped one.
func (d *deployment) define(oid uint32, name, columns string) *row.Schema {
	s := table(uint32(len(d.known)+1), "public", name)
	s.OID = oid
	for name := range strings.FieldsSeq(columns) {
		if s.Width++; name != "-" {
			c := column(name, row.Int)
			if c.Number = s.Width; name == "type" || name == "kind" {
				c.Type.Class = row.String
			}
			s.Columns = append(s.Columns, c)
		}
	}
	d.known = append(d.known, s)
	return s
}

func (d *deployment) versions(oid uint32) []*row.Schema {
	return slices.DeleteFunc(slices.Clone(d.known), func(s *row.Schema) bool { return s.OID != oid })
}

func (d *deployment) present() []*row.Schema {
	if d.catalog != nil {
		return d.catalog
	}
	return slices.DeleteFunc(slices.Clone(d.known), func(s *row.Schema) bool { return slices.Index(d.versions(s.OID), s) < len(d.versions(s.OID))-1 })
}

func (d *deployment) commit(events ...event.Event) {
	d.commits++
	_, err := d.journal.Append(d.t.Context(), []journal.Part{transaction(d.commits, events...)})
	d.check(err)
}

func (d *deployment) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// apply puts a rule, unless it is "", and outboxes in force. Only the stored history links them to the earlier ones.
func (d *deployment) apply(rule string, outboxes ...envelopes.Outbox) {
	d.t.Helper()
	d.adopt(d.present(), rule, outboxes...)
}

// adopt is apply with the applied tables. They are nil for a start.
func (d *deployment) adopt(applied []*row.Schema, rule string, outboxes ...envelopes.Outbox) {
	d.t.Helper()
	cfg := envelopes.Config{Outboxes: outboxes, Tables: d.present, Versions: d.versions}
	var err error
	if rule != "" {
		cfg.Rules, err = envelopes.ParseRules("r.yaml", []byte("{event: order.placed, "+rule+"}"))
	}
	var history envelopes.History
	d.check(errors.Join(err, envelopes.CheckRules(cfg.Rules, d.present(), d.versions), json.Unmarshal(d.stored, &history)))
	cfg.History, err = history.Next(cfg, transaction(d.commits).CommitTime.Add(time.Millisecond), applied)
	d.check(err)
	d.stored, err = json.Marshal(cfg.History)
	d.check(err)
	next, err := envelopes.New(cfg, source, d.journal)
	if d.check(err); d.translator == nil {
		d.translator = next
	}
	d.translator.Replace(next)
}

func (d *deployment) reader(types ...string) *envelopes.Reader {
	r := envelopes.NewReader(d.translator, d.journal, stream.Span{Last: stream.Forever}, envelopes.Filter{Types: types})
	r.PassOverNothing(nil)
	return r
}

// read compares the data of a reader's next events. The last word is "waits" if it stays before a change.
func (d *deployment) read(r *envelopes.Reader, want string) {
	d.t.Helper()
	envelopes, err := r.Read(d.t.Context(), stream.Bounds{Events: 100, Bytes: 1 << 20})
	d.check(err)
	var got []string
	for _, e := range envelopes {
		if got = append(got, string(e.Data)); e.Type == "gap" {
			got[len(got)-1] = "gap"
		}
	}
	if r.Unfit() != nil {
		got = append(got, "waits")
	}
	if strings.Join(got, " ") != want {
		d.t.Errorf("got %s, want %s; unfit: %v", got, want, r.Unfit())
	}
}

func TestConsumerWaitsForTheCorrectedRule(t *testing.T) {
	const lines = "on: public.orders, with: {l: {rows: public.%s, on: {%s: id}, data: row.%s}}"
	for name, c := range map[string]struct{ table, columns, was, now, before, after string }{
		"renamed column":  {"orders", "id amount", "data: after.total", "data: after.amount", "5", "6"},
		"replaced column": {"orders", "id - cents", "data: after.total", "data: after.cents", "5", "6"},
		"renamed table":   {"sales", "id total", "data: after.total", "on: public.sales, data: after.total", "5", "6"},
		"only tested":     {"orders", "id amount", "data: has(after.total)", "data: has(after.amount)", "true", "true"},
		"beside another": {
			"orders", "id amount", "data: has(after.id) && has(after.total)", "data: has(after.id) && has(after.amount)", "true", "true",
		},
		"in changed":        {"orders", "id amount", `data: "'total' in changed"`, `data: "'amount' in changed"`, "false", "false"},
		"column of with":    {"items", "id of count", fmt.Sprintf(lines, "items", "of", "qty"), fmt.Sprintf(lines, "items", "of", "count"), `{"l":[1]}`, `{"l":[2]}`},
		"column of with.on": {"items", "id sale qty", fmt.Sprintf(lines, "items", "of", "qty"), fmt.Sprintf(lines, "items", "sale", "qty"), `{"l":[1]}`, `{"l":[2]}`},
		"table of with":     {"parts", "id of qty", fmt.Sprintf(lines, "items", "of", "qty"), fmt.Sprintf(lines, "parts", "of", "qty"), `{"l":[1]}`, `{"l":[2]}`},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeployment(t)
			apply := func(rule string) {
				if !strings.HasPrefix(rule, "on:") {
					rule = "on: public.orders, " + rule
				}
				d.apply(rule)
			}
			orders, items := d.define(1, "orders", "id total"), d.define(2, "items", "id of qty")
			apply(c.was)
			d.commit(insert(orders, 1, 5), insert(items, 1, 1, 1))
			if c.table == "items" || c.table == "parts" {
				items = d.define(2, c.table, c.columns)
			} else {
				orders = d.define(1, c.table, c.columns)
			}
			d.commit(insert(orders, 2, 6), insert(items, 2, 2, 2))
			r := d.reader("order.placed")
			d.read(r, c.before+" waits")
			d.read(r, "waits")
			d.read(d.reader("other.type"), "")
			if reasons := d.translator.Latest().Unfit(d.present()); len(reasons) != 1 {
				t.Errorf("the reasons are %q", reasons)
			}
			apply(c.now)
			d.read(r, c.after)
			apply(c.now)
			d.read(d.reader("order.placed"), c.before+" "+c.after)
		})
	}
}

func TestReplacedRuleKeepsABackfill(t *testing.T) {
	d := newDeployment(t)
	orders := d.define(1, "orders", "id status")
	d.apply("on: public.orders, when: before.status != 1 && after.status == 1, data: after.id")
	d.commit(insert(orders, 1, 1))
	orders = d.define(1, "orders", "id status state")
	d.commit(update(orders, []any{1, 1, nil}, []any{1, 1, 1}), insert(orders, 2, 1, nil))
	d.apply("on: public.orders, when: before.state != 1 && after.state == 1, data: after.id")
	d.commit(insert(orders, 3, nil, 1))
	d.read(d.reader("order.placed"), "1 2 3")

	d.apply("on: public.orders, when: before.state != 1 && after.state == 1, data: after.id * 10") // a correction
	d.read(d.reader("order.placed"), "1 2 30")
}

func TestDefinitionFromTheMiddleOfAMigrationComesLast(t *testing.T) {
	d := newDeployment(t)
	first := d.define(1, "orders", "id total")
	d.apply("on: public.orders, data: after.total")
	last, between := d.define(1, "sales", "id amount"), d.define(1, "orders", "id amount")
	d.commit(insert(first, 1, 1), insert(between, 2, 2), insert(last, 3, 3))
	d.catalog = []*row.Schema{last}
	d.apply("on: public.sales, data: after.amount")
	d.read(d.reader("order.placed"), "1 2 3")
}

func TestRuleWaitsAfterARenameIsTakenBack(t *testing.T) {
	d := newDeployment(t)
	first, renamed := d.define(1, "orders", "id total"), d.define(1, "sales", "id total")
	d.apply("on: public.sales, data: after.total")
	d.commit(insert(renamed, 1, 1), insert(first, 2, 2))
	d.catalog = []*row.Schema{first}
	d.read(d.reader("order.placed"), "1 waits")
}

func TestRuleAcrossSeveralRenames(t *testing.T) {
	d := newDeployment(t)
	first := d.define(1, "orders", "id a")
	d.apply("on: public.orders, data: after.a")
	d.commit(insert(first, 1, 1), insert(d.define(1, "sales", "id b"), 2, 2), insert(d.define(1, "deals", "id c"), 3, 3))
	d.read(d.reader("order.placed"), "1 waits")
	d.apply("on: public.deals, data: after.c")
	d.read(d.reader("order.placed"), "1 2 3")
}

func TestRuleStaysWithTheNameOfASwappedTable(t *testing.T) {
	d := newDeployment(t)
	orders, shadow := d.define(1, "orders", "id"), d.define(2, "orders_new", "id")
	d.apply("on: public.orders, data: after.id")
	d.commit(insert(orders, 1), insert(shadow, 1), insert(d.define(1, "orders_old", "id"), 2))
	r := d.reader("order.placed")
	d.read(r, "1 waits")
	d.commit(insert(d.define(2, "orders", "id"), 3))
	d.read(r, "")
	d.read(r, "3")
}

func TestRuleWithoutItsTableIsReported(t *testing.T) {
	d := newDeployment(t)
	d.define(1, "orders", "id")
	d.apply("on: public.orders, data: after.id")
	if reasons := d.translator.Unfit(nil); len(reasons) != 1 || !strings.Contains(reasons[0], "public.orders, which is not captured") {
		t.Errorf("the reasons are %q", reasons)
	}
}

func TestRuleWithBothNames(t *testing.T) {
	for _, rule := range []string{
		"when: has(after.total) && after.total > 4 || has(after.amount) && after.amount > 4, data: after.id + 4",
		`data: "has(after.total) ? after.total : after.amount"`,
		`data: "has(after.amount) ? after.amount : after.total"`,
	} {
		for _, columns := range []string{"id amount", "id - amount"} {
			d := newDeployment(t)
			orders := d.define(1, "orders", "id total")
			d.apply("on: public.orders, " + rule)
			d.commit(insert(orders, 1, 5))
			r := d.reader("order.placed")
			d.read(r, "5")
			d.commit(insert(d.define(1, "orders", columns), 2, 6))
			d.read(r, "6")
		}
	}
	for _, when := range []string{"has(after.totl)", "has(after.totl) || has(after.amont)", "has(after.total) && after.amount > 1", "'totl' in changed"} {
		parsed, err := envelopes.ParseRules("r.yaml", fmt.Appendf(nil, "{event: e, on: public.orders, data: after, when: %q}", when))
		if err != nil || envelopes.CheckRules(parsed, store, nil) == nil {
			t.Errorf("%s is accepted, or not read: %v", when, err)
		}
	}
}

func TestFailedRuleIsNotPassedOver(t *testing.T) {
	d := newDeployment(t)
	orders := d.define(1, "orders", "id total")
	d.apply("on: public.orders, data: 6 / after.total")
	d.commit(insert(orders, 1, 0), insert(orders, 2, 3))
	d.read(d.reader("order.placed"), "gap 2")
	envelopes, err := d.reader().Read(t.Context(), stream.Bounds{Events: 1, Bytes: 1 << 20})
	if err != nil || len(envelopes) != 1 || !strings.Contains(string(envelopes[0].Metadata), "division by zero") {
		t.Errorf("a reader of all types gets %+v, %v", envelopes, err)
	}

	batch, err := d.journal.Read(t.Context(), d.journal.Head().Offset.Sequence())
	d.check(err)
	feed := d.translator.Latest().For(func(name string) bool { return name == "order.placed" })
	envelopes, err = feed.Append(t.Context(), nil, &batch.Parts[0].Events[0])
	if err != nil || len(envelopes) != 2 || envelopes[1].Failure == nil || envelopes[1].ID != envelopes[0].ID+"-order.placed" {
		t.Errorf("a consumer gets %+v, %v", envelopes, err)
	}

	d.define(1, "orders", "id amount")
	d.apply(`on: public.orders, data: "after.amount == 0 ? 0 : 60 / after.amount"`)
	d.read(d.reader("order.placed"), "0 2") // the successor makes only the event for which the replaced rule fails
}

func TestOutboxWaitsForItsColumn(t *testing.T) {
	d := newDeployment(t)
	sent := d.define(1, "sent", "id aggregateid payload type")
	d.apply("", envelopes.Outbox{Table: "public.sent"})
	d.commit(insert(sent, 1, 1, 1, "order.placed"), insert(sent, nil, 1, 2, "order.placed"))
	d.commit(insert(d.define(1, "sent", "id aggregateid payload - kind"), 3, 1, 3, "order.placed"))
	d.read(d.reader("order.placed"), "1 gap waits")
	d.apply("", envelopes.Outbox{Table: "public.sent", Columns: map[string]string{"type": "kind"}})
	d.read(d.reader("order.placed"), "1 gap 3")
}

func TestStoredHistory(t *testing.T) {
	d := newDeployment(t)
	d.commit(insert(d.define(1, "orders", "id total"), 1, 5))
	d.define(1, "orders", "id - cents")
	d.stored = []byte(`{"rules":[{"text":"event: \"order.placed\"\nversion: 1\nname: \"order.placed\"\n` +
		`on: {\"public.orders\": [insert]}\ndata: \"after.cents\"\n","since":2,"replaced":[{"text":"event: \"order.placed\"\nversion: 1\n` +
		`name: \"order.placed\"\non: {\"public.orders\": [insert]}\ndata: {\"a\": {\"b\": \"after.total\"}}\n","until":"2026-03-02T00:00:00Z"}]}]}`)
	was := strings.NewReplacer(`{"rules"`, `{"format":2,"rules"`,
		`"since"`, `"bindings":{"on":{"file":"6d06f84683629a520fbf6f4cb169d94950ef72510ead26f9544ebd8bff2b25af","names":["cents"]}},"since"`).Replace(string(d.stored))
	d.migrateHistory()
	if d.apply("on: {public.orders: insert}, data: after.cents"); string(d.stored) != was {
		t.Errorf("the history has become %s", d.stored)
	}
	d.read(d.reader("order.placed"), `{"a":{"b":5}}`)
}
