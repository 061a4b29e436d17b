package events

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// TestCheckEvents: all mistakes in outboxes and rules are reported at once, whether the contracts or the tables show
// them.
func TestCheckEvents(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "events", "a.yaml"), "event: order.placd\non: public.orders\ndata: {order_id: after.idd}\n")
	write(t, filepath.Join(dir, "events", "b.yaml"), "event: order.shipped\nversion: 7\non: public.order\ndata: after\n")
	write(t, filepath.Join(dir, "events", "c.yaml"), "event: order.shipped\non: public.orders\ndta: after\n")
	file := filepath.Join(dir, "lanternist.yaml")
	check := func(events string, tables ...*row.Schema) string {
		t.Helper()
		cfg, err := config.Parse(file, []byte("source: {url: postgres://h/shop, tables: [public.orders]}\nviews: [v.yaml]\nevents: "+events), nil)
		if err != nil {
			t.Fatal(err)
		}
		types, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
		if err != nil {
			t.Fatal(err)
		}
		if err := Check(cfg, types, tables); err != nil {
			return err.Error()
		}
		return ""
	}
	orders := &row.Schema{Namespace: "public", Name: "orders", Key: []int{0}, Columns: []row.Column{{Name: "id", Type: row.Type{Class: row.Int}}}}
	for events, wanted := range map[string][]string{
		"{rules: [events/a.yaml, events/b.yaml]}": {
			`a.yaml:1: event type "order.placd" is not declared (did you mean "order.placed"?)`, `a.yaml:3: data.order_id: CEL, column 6: undefined field 'idd'`,
			"b.yaml:1: version 7 of order.shipped is not declared", "b.yaml:1: table public.order is not captured",
		},
		"{rules: [events/*.yaml, other/*.yaml]}":                       {`events.rules: no file matches "other/*.yaml"`},
		"{rules: [events/c.yaml]}":                                     {`c.yaml:3: a rule has no "dta" (did you mean "data"?)`},
		"{outbox: {table: public.orders, columns: {aggregate_id: x}}}": {`did you mean "aggregateid"?`},
		"{outbox: [{table: public.order}, {table: public.orders}]}": {
			`outbox public.order is not captured (did you mean "public.orders"?); add it to source.tables`, `public.orders has no column "aggregateid"`,
		},
	} {
		found := check(events, orders)
		for _, want := range wanted {
			if !strings.Contains(found, want) {
				t.Errorf("%s: not found: %s\n%s", events, want, found)
			}
		}
	}
}

// TestCheckFolds: mistakes in folds are reported with file and line. Mistakes that only the captured tables show are
// reported, too.
func TestCheckFolds(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "folds", "a.yaml"), "fold: orders\ncategory: order\ncolumns: {n: integer}\non: {order.placed: {n: dta.n}}\n")
	write(t, filepath.Join(dir, "folds", "b.yaml"), "fold: orders\ncolumns: {}\n")
	write(t, filepath.Join(dir, "folds", "good.yaml"), "fold: orders\ncategory: order\ncolumns: {n: integer}\non: {order.placed: {n: data.n}}\n")
	store := &row.Schema{Namespace: "lanternist", Name: "events"}
	for files, test := range map[string]struct {
		tables []*row.Schema
		wanted []string
	}{
		"[folds/a.yaml, folds/b.yaml]": {nil, []string{"a.yaml:4: on.order.placed.n: CEL, column 1: undeclared reference to 'dta'", `b.yaml:1: the fold has no "category"`, `b.yaml:1: there is a fold "orders" already`}},
		"[folds/good.yaml]":            {[]*row.Schema{{Namespace: "folds", Name: "orders"}}, []string{"add lanternist.events to source.tables", "has the name of a captured table, folds.orders"}},
		"[folds/good.*]":               {[]*row.Schema{store}, nil},
		"[fold/*.yaml]":                {[]*row.Schema{store}, []string{`events.folds: no file matches "fold/*.yaml"`}},
	} {
		cfg, err := config.Parse(filepath.Join(dir, "lanternist.yaml"), []byte("source: {url: postgres://h/shop, tables: [public.orders]}\nviews: [v.yaml]\nevents: {folds: "+files+"}"), nil)
		if err != nil {
			t.Fatal(err)
		}
		_, err = DeclaredFolds(cfg, &contracts.Registry{}, test.tables)
		if (err == nil) != (test.wanted == nil) {
			t.Errorf("%s: %v", files, err)
		}
		for _, want := range test.wanted {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: not found: %s\n%v", files, want, err)
			}
		}
	}
}

// TestFoldsOfSealedEvents: a fold that may repeat encrypted event data in clear text causes a warning.
func TestFoldsOfSealedEvents(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "folds.yaml"), "fold: customers\ncategory: customer\ncolumns: {name: text}\non: {customer.named: {name: data.name}}\n---\n"+
		"fold: orders\ncategory: order\ncolumns: {n: integer}\non: {order.placed: {n: data.n}}\n")
	for more, want := range map[string]string{"": "folds.customers", ", folds.customers: {id: id, columns: [name]}": ""} {
		cfg, err := config.Parse(filepath.Join(dir, "lanternist.yaml"), []byte("source: {url: postgres://h/shop, tables: [lanternist.events]}\nviews: [v.yaml]\n"+
			"events: {folds: [folds.yaml]}\nprivacy: {keys: {dir: keys, key: \"${K}\"}, subjects: {customer: {lanternist.events: {id: stream, prefix: customer-, columns: [data]}"+more+"}}}"), func(string) (string, bool) { return strings.Repeat("0f", 32), true })
		if err != nil {
			t.Fatal(err)
		}
		declared, err := DeclaredFolds(cfg, &contracts.Registry{}, []*row.Schema{{Namespace: "lanternist", Name: "events"}})
		if err != nil {
			t.Fatal(err)
		}
		found := ClearFolds(cfg, declared)
		if (len(found) == 1) != (want != "") || want != "" && (!found[0].Warning || !strings.Contains(found[0].What, want)) {
			t.Errorf("%q: %+v", more, found)
		}
	}
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}
