package relay

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/store/control"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// definition returns a table from a text such as "1 orders id - total": its OID, its name, and its columns by number.
func definition(text string) *row.Schema {
	words := strings.Fields(text)
	s := &row.Schema{OID: uint32(words[0][0]), Namespace: "public", Name: words[1], Key: []int{0}, Width: int16(len(words) - 2)}
	for i, name := range words[2:] {
		if name != "-" {
			s.Columns = append(s.Columns, row.Column{Name: name, Number: int16(i + 1), Type: row.Type{OID: 23, Name: "integer", Class: row.Int}})
		}
	}
	return s
}

func patternOf(t *testing.T, text string) (p any) {
	t.Helper()
	check(t, json.Unmarshal([]byte(text), &p))
	return p
}

// rowOf returns a row that has one value in all columns.
func rowOf(s *row.Schema, value string) row.Row {
	return row.Of(slices.Repeat([]*string{&value}, len(s.Columns))...)
}

// fateOf returns sent, skipped, or the error.
func fateOf(r *Route, ev *event.Event) string {
	ev.Transaction = &event.Transaction{}
	if _, err := r.tableOf(ev); err != nil {
		return "waits: " + err.Error()
	}
	envelopes := []event.Envelope{ev.Envelope(event.Source{})}
	change := ChangeOf(ev, envelopes)
	e := r.Rename(&change, &envelopes[0])
	if r.consumer != nil && !r.consumer.Wants(e.Type) {
		return "skipped"
	}
	switch order, err := r.Order(&change, e); {
	case err != nil:
		return fmt.Sprint(sink.Class(err), ": ", err)
	case order.Key == "":
		return "skipped"
	}
	return "sent"
}

func TestNoMigrationHidesAChange(t *testing.T) {
	const (
		orders, amount, purchases = "1 orders id total; ", "1 orders id amount", "1 purchases id total"
		dropped, replaced         = "1 orders id -", "1 orders id - amount"
		renamed, moved            = `is now "amount"`, "write purchases.created in place of orders.created"
	)
	when := func(text string) Rules { return Rules{When: text} }
	matching := func(text string) Rules { return Rules{Pattern: patternOf(t, text)} }
	for _, c := range []struct {
		history, applied, types string
		rules                   Rules
		want                    []string // part of the outcome of an insert, for each definition of the history
	}{
		{orders + amount, "", "", when("data.after.total > 5"), []string{"sent", renamed}},
		{orders + amount, "", "", when("data.after.amount > 5"), []string{"sent", "sent"}},
		{orders + amount, "", "", when("data.after.amount > 9"), []string{"skipped", "skipped"}},
		{orders + amount, "", "", when("data['after']['total'] > 5"), []string{"sent", renamed}},
		{orders + amount, "", "", when("has(data.after.total) && data.after.total > 5"), []string{"sent", renamed}},
		{orders + amount, "", "", when("has(data.after.total) ? data.after.total > 5 : data.after.amount > 5"), []string{"sent", "sent"}},
		{orders + amount, "", "", when("'total' in data.changed"), []string{"skipped", renamed}},
		{orders + amount, "", "", when("event_type == 'items.created' && data.after.total > 5"), []string{"skipped", "skipped"}},
		{orders + amount, "", "items.*", when("data.after.total > 5"), []string{"skipped", "skipped"}},
		{orders + amount, "", "", matching(`{"detail": {"after": {"total": [7]}}}`), []string{"sent", renamed}},
		{orders + amount, "", "", matching(`{"detail": {"after": {"amount": [7]}}}`), []string{"sent", "sent"}},
		{orders + amount, "", "", Rules{Key: "data.after.total"}, []string{"sent", "key reads"}},
		{orders + amount, "", "", Rules{Topic: "t{data.after.total}"}, []string{"sent", "topic reads"}},
		{orders + amount, "", "", Rules{Headers: map[string]string{"X": "{data.after.total}"}}, []string{"sent", "headers.X reads"}},
		{orders + amount, "", "", Rules{When: "data.after.amount > 5", Key: "data.after.total"}, []string{"key reads", "key reads"}},
		{orders + amount + "; " + orders, "", "", when("data.after.total > 5"), []string{"sent", "sent", "sent"}},
		{orders + "1 orders nr total", "", "", when("key.id > 5"), []string{"sent", `is now "nr"`}},
		{orders + "1 orders nr total", "", "", when("key.nr > 5"), []string{"sent", "sent"}},
		{orders + dropped, "", "", when("data.after.total > 5"), []string{"sent", "was dropped"}},
		{orders + dropped, "", "", when("!has(data.after.total) || data.after.total > 5"), []string{"sent", "sent"}},
		{orders + replaced, "", "", when("data.after.amount > 5"), []string{"was added after", "sent"}},
		{orders + replaced, "", "", when("(has(data.after.total) ? data.after.total : data.after.amount) > 5"), []string{"sent", "sent"}},
		{orders, "", "", when("data.after.amount > 5"), []string{"does not exist"}},
		{orders + "2 items id amount", "", "", when("data.after.amount > 5"), []string{"skipped", "sent"}},

		{orders + purchases, "", "orders.*", Rules{}, []string{"sent", moved}},
		{orders + purchases, "", "purchases.*", when("data.after.total > 5"), []string{"sent", "sent"}},
		{orders + purchases, "", "orders.* purchases.*", Rules{}, []string{"sent", "sent"}},
		{orders + purchases, "", "", Rules{}, []string{"sent", "sent"}},
		{orders + purchases, "", "", when("event_type.matches('^ord')"), []string{"sent", moved}},
		{orders + purchases, "", "", when("subject.startsWith('public.orders/')"), []string{"sent", moved}},
		{orders + purchases, "", "", when("subject.startsWith('public.purchases/')"), []string{"sent", "sent"}},
		{orders + purchases, "", "", when("event_type != 'purchases.deleted'"), []string{"sent", "sent"}},
		{orders + purchases, "", "", matching(`{"detail-type": [{"prefix": "orders."}]}`), []string{"sent", moved}},
		{orders + purchases, "", "", matching(`{"detail-type": ["purchases.created"]}`), []string{"sent", "sent"}},
		{orders + "1 purchases id amount", "", "purchases.*", when("data.after.amount > 5"), []string{"sent", "sent"}},
		{orders, purchases, "purchases.*", Rules{}, []string{"sent"}},
		// Another table takes the name.
		{orders + "2 copy id total; 1 old id total; 2 orders id total", "", "orders.*", Rules{}, []string{"sent", "skipped", "skipped", "sent"}},
	} {
		store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
		check(t, err)
		registry, err := schemas.Open(t.Context(), store)
		check(t, err)
		var history []*row.Schema
		for text := range strings.SplitSeq(strings.TrimSuffix(c.history, "; "), "; ") {
			s, err := registry.Register(t.Context(), definition(text))
			check(t, err)
			history = append(history, s)
		}
		check(t, store.Close())
		tables, types := consumers.Tables{Registry: registry, Captured: registry.Tables}, map[string]int{}
		if c.applied != "" {
			tables.Applied = []*row.Schema{definition(c.applied)}
		}
		for name := range strings.FieldsSeq(c.types) {
			types[name] = 0
		}
		set, err := consumers.New(map[string]consumers.Config{"c": {Types: types}}, nil)
		check(t, err)
		consumer, err := set.Get("c")
		check(t, err)
		route, err := NewRoute(c.rules)
		check(t, err)
		names := route.Follow(consumer, tables)
		for i, s := range history {
			ev := &event.Event{Op: event.Insert, Schema: s, After: rowOf(s, "7")}
			got := fateOf(route, ev)
			if !strings.Contains(got, c.want[i]) {
				t.Errorf("%s, types %q, %+v: change %d: got %s, want %s", c.history, c.types, c.rules, i, got, c.want[i])
			}
			if got != "skipped" && !slices.ContainsFunc(append(names.Synonyms(ev.Type()), ev.Type()), consumer.Wants) {
				t.Errorf("%s, types %q: no synonym of %s is wanted", c.history, c.types, ev.Type())
			}
		}
	}
}

func TestNamesMeanTheColumnsOfTheirApply(t *testing.T) {
	const ab, ba, bc, swapped = "id a b", "id b a", "id b c", "swapped names"
	const a, b, aNotB, bNotA = "data.after.a > 5", "data.after.b > 5", "data.after.a > data.after.b", "data.after.b > data.after.a"
	for name, c := range map[string]struct {
		steps []string // definitions, and filters that are applied
		want  []string // for each definition, of a row whose second column is 7 and whose third is 1
	}{
		"the old file":              {[]string{ab, a, ba}, []string{"sent", swapped}},
		"the corrected file":        {[]string{ab, a, ba, b}, []string{"sent", "sent"}},
		"the same file again":       {[]string{ab, a, ba, a}, []string{"sent", "skipped"}},
		"a new consumer":            {[]string{ab, ba, b}, []string{"sent", "sent"}},
		"both names, corrected":     {[]string{ab, aNotB, ba, bNotA}, []string{"sent", "sent"}},
		"both names, the same":      {[]string{ab, aNotB, ba, aNotB}, []string{"sent", "skipped"}},
		"swapped back":              {[]string{ab, a, ba, b, ab, a}, []string{"sent", "sent", "sent"}},
		"names move on":             {[]string{ab, a, bc, b}, []string{"sent", "sent"}},
		"a replacement":             {[]string{ab, b, bc}, []string{"skipped", "sent"}},
		"a replacement, a new file": {[]string{ab, b, bc, b + " && true"}, []string{"skipped", "sent"}},
	} {
		store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
		check(t, err)
		registry, err := schemas.Open(t.Context(), store)
		check(t, err)
		tables := consumers.Tables{Registry: registry, Captured: registry.Tables}
		var history []*row.Schema
		var rules Rules
		for _, step := range c.steps {
			if strings.HasPrefix(step, "id") {
				s, err := registry.Register(t.Context(), definition("1 orders "+step))
				check(t, err)
				history = append(history, s)
				continue
			}
			rules.When = step
			var names []string
			for _, use := range rules.Columns() {
				names = append(names, use.Column)
			}
			tables.Bind(step, names, registry.Tables())
		}
		check(t, store.Close())
		set, err := consumers.New(map[string]consumers.Config{"c": {}}, nil)
		check(t, err)
		consumer, err := set.Get("c")
		check(t, err)
		route, err := NewRoute(rules)
		check(t, err)
		route.Follow(consumer, tables)
		for i, s := range history {
			ev := &event.Event{Op: event.Insert, Schema: s, After: row.Of(new("1"), new("7"), new("1"))}
			if got := fateOf(route, ev); !strings.Contains(got, c.want[i]) {
				t.Errorf("%s: change %d: got %s, want %s", name, i, got, c.want[i])
			}
		}
	}
}

// migrations is the history of a table with the columns of definition.
type migrations struct {
	*testing.T
	consumers.Tables
}

func newMigrations(t *testing.T) *migrations {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	check(t, err)
	t.Cleanup(func() { check(t, store.Close()) })
	registry, err := schemas.Open(t.Context(), store)
	check(t, err)
	return &migrations{t, consumers.Tables{Registry: registry, Captured: registry.Tables}}
}

// insert registers a definition, and returns a row of it whose second column is 7. The others are 1.
func (m *migrations) insert(s *row.Schema) *event.Event {
	s, err := m.Registry.Register(m.Context(), s)
	check(m.T, err)
	values := slices.Repeat([]*string{new("1")}, len(s.Columns))
	values[1] = new("7")
	return &event.Event{Op: event.Insert, Schema: s, After: row.Of(values...)}
}

// apply returns the route of a file that selects the rows in which a column is over 5.
func (m *migrations) apply(column string) (*Route, *consumers.Names) {
	m.Bind(column, []string{column}, m.Registry.Tables())
	set, err := consumers.New(map[string]consumers.Config{"c": {}}, nil)
	check(m.T, err)
	consumer, err := set.Get("c")
	check(m.T, err)
	route, err := NewRoute(Rules{When: "data.after." + column + " > 5"})
	check(m.T, err)
	return route, route.Follow(consumer, m.Tables)
}

func TestConsumerWaitsAtASwapBackToAnEarlierDefinition(t *testing.T) {
	m := newMigrations(t)
	backlog := m.insert(definition("1 orders id a b"))
	m.insert(definition("1 orders id b a"))
	route, names := m.apply("b")
	check(t, names.Admit(backlog))

	later := m.insert(definition("1 orders id a b"))
	if err := names.Admit(later); !strings.Contains(fmt.Sprint(err), `swapped names with "a"`) {
		t.Errorf("after the second swap: %v", err)
	}
	if got := fateOf(route, backlog); got != "sent" {
		t.Errorf("the admitted change: %s", got)
	}
	for _, c := range [][2]string{{"b", "skipped"}, {"a", "sent"}} {
		route, names = m.apply(c[0])
		check(t, names.Admit(later))
		if got := fateOf(route, later); got != c[1] {
			t.Errorf("after an apply with %s: got %s, want %s", c[0], got, c[1])
		}
	}
}

// Older releases stored the definition between two renames without a number for the column.
func TestConsumerReadsAColumnWithoutANumber(t *testing.T) {
	const unknown = "has another name"
	for _, c := range []struct{ history, want string }{ // the definition with c has no numbers
		{"id a n; id c n; id e n", "sent"},
		{"id a n; id e n; id c n", "sent"},
		{"id e n; id c n", "sent"},
		{"id a n; id c n; id e n m", "sent"},
		{"id a; id c; id - e", unknown},
		{"id a; id - e; id c", unknown},
	} {
		m := newMigrations(t)
		var between *event.Event
		var latest *row.Schema
		for columns := range strings.SplitSeq(c.history, "; ") {
			s := definition("1 orders " + columns)
			if s.Column("c") < 0 {
				latest = m.insert(s).Schema
				continue
			}
			s.Width = 0
			for i := range s.Columns {
				s.Columns[i].Number = 0
			}
			between = m.insert(s)
		}
		m.insert(latest)
		route, _ := m.apply("e")
		if got := fateOf(route, between); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.history, got, c.want)
		}
	}
}

func TestFilterDoesNotGuessUnknownValues(t *testing.T) {
	s := definition("1 orders id total")
	const refused, becomes = "permanent: ", "data.after.total > 5 && data.before.total <= 5"
	loading := func(total string) *event.Event {
		return &event.Event{Op: event.Update, Schema: s, After: rowOf(s, total)}
	}
	toasted := &event.Event{Op: event.Update, Schema: s, After: row.New(row.Value{Kind: row.Text, Text: []byte("1")}, row.Value{Kind: row.Unchanged})}
	deleted := &event.Event{Op: event.Delete, Schema: s, Before: row.Of(new("1"), nil)}
	both := patternOf(t, `{"detail": {"after": {"total": [7]}, "before": {"total": [1]}}}`)
	for i, c := range []struct {
		rules Rules
		event *event.Event
		want  string
	}{
		{Rules{When: becomes}, loading("7"), refused},
		{Rules{When: becomes}, loading("1"), "skipped"},
		{Rules{When: becomes}, &event.Event{Op: event.Insert, Schema: s, After: rowOf(s, "7")}, "skipped"},
		{Rules{When: "'total' in data.changed"}, loading("7"), refused},
		{Rules{When: "data.after.total > 5"}, toasted, refused},
		{Rules{When: "data.before.total > 5"}, deleted, refused},
		{Rules{When: "data.after.total > 5"}, deleted, "skipped"},
		{Rules{When: "100 / data.after.total > 5"}, loading("0"), refused},
		{Rules{Pattern: both}, loading("7"), refused},
		{Rules{Pattern: both}, loading("1"), "skipped"},
		{Rules{When: "data.after.total > 5 || data.before.total > 5", KeepsCopy: true}, loading("1"), "sent"},
		{Rules{When: "data.after.total > 5 || data.before.total > 5", KeepsCopy: true}, &event.Event{Op: event.Truncate, Schema: s}, "sent"},
	} {
		route, err := NewRoute(c.rules)
		check(t, err)
		if got := fateOf(route, c.event); !strings.HasPrefix(got, c.want) {
			t.Errorf("case %d: got %s, want %s", i, got, c.want)
		}
	}
}

// The filter in each refusal must be accepted, and keep a copy right.
func TestFilterOfACopyIsCorrected(t *testing.T) {
	s := definition("1 orders id total")
	for _, rules := range []Rules{
		{When: "data.after.total == 7"},
		{When: "data.after == null || data.after.total == 7"},
		{When: "data.after != null && data.after.total != 1"},
		{Pattern: patternOf(t, `{"detail": {"after": {"total": [7]}}}`)},
	} {
		rules.KeepsCopy = true
		_, err := NewRoute(rules)
		_, corrected, found := strings.Cut(fmt.Sprint(err), "; write: ")
		if !found {
			t.Errorf("%+v: %v", rules, err)
			continue
		}
		if rules.When != "" {
			rules.When = corrected
		} else {
			rules.Pattern = patternOf(t, corrected)
		}
		route, err := NewRoute(rules)
		check(t, err)
		in, out := rowOf(s, "7"), rowOf(s, "1")
		for want, changes := range map[string][]event.Event{
			"sent":    {{Op: event.Insert, After: in}, {Op: event.Update, Before: in, After: out}, {Op: event.Delete, Before: in}, {Op: event.Truncate}},
			"skipped": {{Op: event.Insert, After: out}, {Op: event.Update, Before: out, After: out}},
		} {
			for _, ev := range changes {
				ev.Schema, ev.BeforeComplete = s, true
				if got := fateOf(route, &ev); got != want {
					t.Errorf("%s: %s is %s, want %s", corrected, ev.Op, got, want)
				}
			}
		}
	}
}

func TestFilterDoesNotSkipAnEventThatCannotBeCast(t *testing.T) {
	route, err := NewRoute(Rules{When: "data.total > 5"})
	check(t, err)
	declared, err := contracts.Load(contracts.Config{Dir: "events", Files: fstest.MapFS{
		"payment.received/v1.json": {Data: []byte(`{"type": "object"}`)},
	}})
	check(t, err)
	set, err := consumers.New(map[string]consumers.Config{"c": {Types: map[string]int{"payment.received": 1}}}, declared)
	check(t, err)
	route.consumer, err = set.Get("c")
	check(t, err)
	e := envelope(`{"amount": 7}`)
	e.Version = 2
	if order, err := route.Order(&Change{}, new(route.consumer.Cast(*e))); order.Key == "" || sink.Class(err) != sink.Permanent {
		t.Errorf("key %q, %v", order.Key, err)
	}
}
