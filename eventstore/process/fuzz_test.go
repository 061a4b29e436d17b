package process_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// checkPlaces fails unless an error is a list of problems, each with the file, a line and a text.
func checkPlaces(t *testing.T, err error, file string) {
	t.Helper()
	problems, ok := errors.AsType[views.Problems](err)
	if !ok || len(problems) == 0 {
		t.Fatalf("the error has no problems: %v", err)
	}
	for _, p := range problems {
		if p.File != file || p.Line < 1 || p.Text == "" {
			t.Fatalf("the problem has no place or no text: %+v", p)
		}
	}
}

func readFile(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// manyAliases returns a mapping of a few lines whose aliases stand for 10^9 values.
func manyAliases() string {
	text := "{a0: &a0 x"
	for n := 1; n < 10; n++ {
		text += fmt.Sprintf(", a%d: &a%d [%s]", n, n, strings.Repeat(fmt.Sprintf("*a%d, ", n-1), 10))
	}
	return text + "}"
}

// FuzzParse reads any text as a definition. A valid one is also drawn, checked and run.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		readFile(f, "testdata/place_order.yaml"), readFile(f, "testdata/order_fulfilment.yaml"), noting, greeting, varied,
		declining, conditional, booking, travelling, reminding,
		"", "---\n---\n", "[]", "&a {process: *a}", "process: p\nstates: &s {a: {on: *s}}", manyAliases(),
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		all, err := processfile.Parse("p.yaml", text)
		if err != nil {
			checkPlaces(t, err, "p.yaml")
		}
		for _, p := range all {
			if _, err := processfile.Fold(p); err != nil {
				t.Fatalf("a valid process has no fold: %v", err)
			}
			if problems := append(p.Warnings(), p.CheckRows(nil)...); problems != nil {
				checkPlaces(t, views.Problems(problems), "p.yaml")
			}
			if graph := p.Diagram().Mermaid(); !strings.Contains(graph, process.StartNode+" --> ") {
				t.Fatalf("the graph has no start:\n%s", graph)
			}
			p.Uses()
			start := process.Input{ID: "1", Type: p.Start, Time: time.Unix(0, 0), Data: json.RawMessage(`{"id": 1, "order_id": 1, "total": 5}`)}
			if at := p.Decide("1", &process.Instance{}, start).After; at.Status == "" || !at.Handled[start.ID] {
				t.Fatalf("the first event starts nothing: %+v", at)
			}
		}
	})
}

// FuzzParseTests reads any text as a file of tests, and runs those that are valid.
func FuzzParseTests(f *testing.F) {
	dir := f.TempDir()
	definitions := map[string]string{
		"place_order.yaml": readFile(f, "testdata/place_order.yaml"), "order_fulfilment.yaml": readFile(f, "testdata/order_fulfilment.yaml"),
		"p.yaml": greeting, "noting.yaml": noting,
	}
	for name, text := range definitions {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			f.Fatal(err)
		}
	}
	const begun = "begun: {id: 1, n: 1, customer_id: 7}"
	for _, seed := range []string{
		readFile(f, "testdata/place_order.test.yaml"), readFile(f, "testdata/order_fulfilment.test.yaml"), "", "tests: &a {t: [*a]}",
		testOf("rows: {public.customers: {7: {email: a}}}", begun, "unanswered: {print: x}", "expect: {requests: {greet.undo: a}}"),
		strings.Replace(testOf(begun, "after: 2h", "expect: {emitted_to: {order-1: [noted]}}"), "p.yaml", "noting.yaml", 1),
		testOf("begun: " + manyAliases()), testOf("answered: {}"),
		testOf(strings.Repeat("after: 30000d\n  - ", 100) + begun),
		"file: place_order.yaml\ntests: {t: [order.submitted: {order_id: 1}]}",
	} {
		f.Add([]byte(seed))
	}
	file := filepath.Join(dir, "t.yaml")
	place := regexp.MustCompile("^" + regexp.QuoteMeta(file) + ":[1-9][0-9]*: .")
	f.Fuzz(func(t *testing.T, text []byte) {
		roots, _ := yamlfile.Read(text)
		for _, root := range roots {
			if name := yamlfile.Find(yamlfile.Resolve(root), "file"); name != nil && strings.ContainsAny(name.Value, `/\`) {
				return // the test would read a file outside of its folder
			}
		}
		tests, err := processfile.ParseTests(file, text)
		if err != nil {
			checkPlaces(t, err, file)
		}
		for _, test := range tests {
			if _, err := test.Run(); err != nil && !place.MatchString(err.Error()) {
				t.Fatalf("the failure has no place: %v", err)
			}
		}
	})
}
