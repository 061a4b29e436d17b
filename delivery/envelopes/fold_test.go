package envelopes_test

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/views"
)

// stored is the shape of the event store's table, as far as folds read it.
var stored = table(9, "lanternist", "events", column("stream", row.String), column("version", row.Int), column("type", row.String),
	column("type_version", row.Int), column("data", row.JSON), column("recorded_at", row.TimestampTZ))

// fold compiles one fold.
func fold(t *testing.T, text string, types *contracts.Registry) *envelopes.Fold {
	t.Helper()
	parsed, err := envelopes.ParseFolds("folds.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := envelopes.CompileFolds(parsed, types)
	if err != nil {
		t.Fatal(err)
	}
	return compiled[0]
}

// after returns a row after one more event of order-7, its values as texts, and the error of the event.
func after(t *testing.T, f *envelopes.Fold, is row.Row, version int, typ string, typeVersion int, data string) (row.Row, string, error) {
	t.Helper()
	ev := insert(stored, "order-7", version, typ, typeVersion, data, "2026-03-01 12:00:00+00")
	e, err := envelopes.ReadStored(stored, ev.After)
	if err != nil {
		t.Fatal(err)
	}
	next, err := f.Next(is, e)
	var texts []string
	for _, v := range next.Values(nil) {
		if !v.IsText() {
			v.Text = []byte("-")
		}
		texts = append(texts, string(v.Text))
	}
	return next, strings.Join(texts, " "), err
}

func TestFold(t *testing.T) {
	f := fold(t, `
fold: orders
category: order
columns: {status: text, total: "numeric(8,2)", exact: numeric, lines: jsonb, n: integer}
on:
  order.placed: {status: "'placed'", total: data.total, exact: data.total, lines: data.lines, n: size(data.lines)}
  order.grown:  {n: state.n + int(data.by), status: "state.status + '+'"}
  order.gone:   {delete: true}
`, nil)
	if name := f.Schema().QualifiedName(); name != "folds.orders" {
		t.Errorf("its table is %s", name)
	}
	var is row.Row
	for i, step := range []struct{ typ, data, want, problem string }{
		{"order.seen", `{}`, "", ""},
		{"order.placed", `{"total": 12.345000000000000000001, "lines": [1, {"a": 2.50}]}`, `order-7 7 2 placed 12.35 12.345000000000000000001 [1, {"a": 2.50}] 2 2026-03-01 12:00:00+00 -`, ""},
		{"order.grown", `{"by": 3}`, `order-7 7 3 placed+ 12.35 12.345000000000000000001 [1, {"a": 2.50}] 5 2026-03-01 12:00:00+00 -`, ""},
		{"order.seen", `{}`, `order-7 7 4 placed+ 12.35 12.345000000000000000001 [1, {"a": 2.50}] 5 2026-03-01 12:00:00+00 -`, ""},
		{"order.grown", `{"by": "x"}`, `order-7 7 5 placed+ 12.35 12.345000000000000000001 [1, {"a": 2.50}] 5 2026-03-01 12:00:00+00 event 5 (order.grown): n: `, "n: "},
		{"order.grown", `{"by": 1}`, `order-7 7 6 placed+ 12.35 12.345000000000000000001 [1, {"a": 2.50}] 5 2026-03-01 12:00:00+00 event 5 (order.grown): n: `, ""},
		{"order.gone", `null`, "", ""},
		{"order.placed", `{"total": 1, "lines": []}`, `order-7 7 8 placed 1.00 1 [] 0 2026-03-01 12:00:00+00 -`, ""},
	} {
		next, got, err := after(t, f, is, i+1, step.typ, 1, step.data)
		if (err != nil) != (step.problem != "") || err != nil && !strings.Contains(err.Error(), step.problem) {
			t.Errorf("event %d: %v, want %q", i+1, err, step.problem)
		}
		if !strings.HasPrefix(got, step.want) || step.want == "" && got != "" {
			t.Errorf("after event %d the row is\n%s, want\n%s", i+1, got, step.want)
		}
		is = next
	}
}

func TestFoldInGo(t *testing.T) {
	count := envelopes.FoldFunc{
		Name: "orders", Category: "order", Revision: "1", Columns: []envelopes.FoldColumn{{Name: "n", Type: "integer"}, {Name: "last", Type: "jsonb"}, {Name: "even", Type: "boolean"}},
		Next: func(state map[string]string, e *envelopes.StoredEvent) (map[string]string, error) {
			if e.Type == "order.gone" {
				return nil, nil
			}
			n, err := strconv.Atoi(cmp.Or(state["n"], "0"))
			return map[string]string{"n": strconv.Itoa(n + e.TypeVersion()), "last": string(e.Data()), "even": strconv.FormatBool(n%2 == 1)}, err
		},
	}
	ready := func() *envelopes.Fold {
		t.Helper()
		made, err := envelopes.NewFold(count)
		if err != nil {
			t.Fatal(err)
		}
		compiled, err := envelopes.CompileFolds([]*envelopes.Fold{made}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return compiled[0]
	}
	f := ready()
	var is row.Row
	for i, step := range []struct{ typ, data, want string }{
		{"order.gone", `{}`, ""},
		{"order.placed", `{"a": 1.50}`, `order-7 7 2 1 {"a": 1.50} f 2026-03-01 12:00:00+00 -`},
		{"order.placed", `[2]`, `order-7 7 3 2 [2] t 2026-03-01 12:00:00+00 -`},
		{"order.placed", `{]`, `order-7 7 4 2 [2] t 2026-03-01 12:00:00+00 event 4 (order.placed): last: the text is no JSON`},
	} {
		next, got, err := after(t, f, is, i+1, step.typ, 1, step.data)
		if got != step.want || (err != nil) != strings.Contains(step.want, "event 4") {
			t.Errorf("after event %d the row is\n%s, %v, want\n%s", i+1, got, err, step.want)
		}
		is = next
	}
	count.Revision = "2"
	if ready().Hash() == f.Hash() {
		t.Error("another revision does not change the hash")
	}
	count.Columns = append(count.Columns, envelopes.FoldColumn{Name: "n", Type: "txt"})
	if _, err := envelopes.NewFold(count); err == nil || !strings.Contains(err.Error(), `did you mean "text"?`) || !strings.Contains(err.Error(), `column "n": there is one already`) {
		t.Error(err)
	}
}

func TestFoldCastsToItsVersion(t *testing.T) {
	types, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	const text = "fold: orders\ncategory: order\ncolumns: {customer_id: bigint}\non:\n  order.placed: {version: 3, customer_id: data.customer.id}\n"
	f := fold(t, text, types)
	if _, got, err := after(t, f, nil, 1, "order.placed", 1, `{"order_id": 7, "customer_id": 5, "total": 2}`); err != nil || !strings.HasPrefix(got, "order-7 7 1 5 ") {
		t.Errorf("%s, %v", got, err)
	}
	if again := fold(t, "# a comment\n"+text, types); again.Hash() != f.Hash() {
		t.Error("a comment changes the hash")
	}
	if other := fold(t, strings.Replace(text, "data.customer.id", "data.order_id", 1), types); other.Hash() == f.Hash() {
		t.Error("another expression does not change the hash")
	}
}

func TestMistakesInFolds(t *testing.T) {
	types, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := envelopes.ParseFolds("folds/orders.yaml", []byte(`fold: orders
category: order-
columns: {status: txt, total: numeric, version: bigint}
on:
  order.placd: {status: "'x'"}
  order.placed: {version: 9, totl: data.total}
  order.shipped:
    total: "'a' == 'b'"
    status: status
  order.cancelled: {delete: true, status: "''"}
---
fold: orders
columns: {n: integer}
on: {order.shipped: {n: state.n +}}
colums: {}
`))
	var found, more views.Problems
	if !errors.As(err, &found) {
		t.Fatal(err)
	}
	if _, err := envelopes.CompileFolds(parsed, types); !errors.As(err, &more) {
		t.Fatalf("compiling finds %v", err)
	}
	text := found.Error() + "\n" + more.Error()
	for _, want := range []string{
		`folds/orders.yaml:2: category: "order-" cannot have a '-': a category is the part of a stream's name before the first one; did you mean "order"?`,
		`folds/orders.yaml:3: columns.status: there is no type "txt" here (did you mean "text"?)`,
		`folds/orders.yaml:3: columns: every fold has a column "version" already`,
		`folds/orders.yaml:5: event type "order.placd" is not declared (did you mean "order.placed"?)`,
		`folds/orders.yaml:6: version 9 of order.placed is not declared`,
		`folds/orders.yaml:6: on.order.placed.totl: columns has no "totl" (did you mean "total"?)`,
		`folds/orders.yaml:8: on.order.shipped.total is a bool, and the column a numeric`,
		`folds/orders.yaml:9: on.order.shipped.status: CEL, column 1: undeclared reference to 'status' (did you mean "state.status"?)`,
		`folds/orders.yaml:10: on.order.cancelled deletes the row, and cannot give it values as well`,
		`folds/orders.yaml:12: the fold has no "category"`,
		`folds/orders.yaml:12: there is a fold "orders" already, in folds/orders.yaml:1`,
		`folds/orders.yaml:14: on.order.shipped.n: CEL, column 10: Syntax error`,
		`folds/orders.yaml:15: a fold has no "colums" (did you mean "columns"?)`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("missing: %s", want)
		}
	}
	if t.Failed() {
		t.Log(text)
	}
}

func TestFoldWithAnUnnamedVersionIsRefused(t *testing.T) {
	types, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	for placed, want := range map[string]int{"n: data.total": 1, "n: data.total, version: 2": 0, `n: "1"`: 0} {
		f := fold(t, "{fold: f, category: order, columns: {n: numeric}, on: {order.placed: {"+placed+"}}}", types)
		if refusals := f.Refusals(); len(refusals) != want {
			t.Errorf("%s: %v", placed, refusals)
		}
	}
}
