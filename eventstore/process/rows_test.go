package process_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/row"
)

const greeting = `process: p
start: begun
key: data.id
columns: {customer_id: bigint, total: "numeric(12,2)"}
rows:
  customer: {public.customers: state.customer_id}
  line: {public.lines: "[key, 1]"}
steps:
  - greet:
      http: {service: mail, post: "'/'", body: {total: state.total, to: {email: rows.customer.email, city: rows.customer.address.city}}}
      undo: {http: {service: mail, post: "'/sorry'", body: rows.customer.email}}
  - print:
      sql: {function: shop.print, with: {text: rows.line.text}}
      undo: none
`

func TestRowsInTests(t *testing.T) {
	const (
		begun = "begun: {id: 42, customer_id: 7, total: 99.50}"
		rows  = "rows: {public.customers: {7: {email: secret, address: {city: secret city}}}, public.lines: {'42,1': {text: secret text}}}"
	)
	for _, c := range []struct{ file, want string }{
		{testOf(rows, begun, "expect: {requests: {greet: {total: 99.50, to: {email: secret, city: secret city}}, print: {text: secret text}}}"), "<nil>"},
		{testOf(rows, begun, "rows: {public.customers: {7: {email: new secret}}}", "refused: {print: no paper}",
			"expect: {status: undone, requests: {greet.undo: new secret}}"), "<nil>"},
		{testOf(begun, "expect: {status: completed, requests: {print: {text: null}}}"), "<nil>"},
		{testOf("rows: {public.lines: {}}", begun, `expect: {undone: [greet], reason: 'public.lines has no row with the key ["42",1]'}`), "<nil>"},
		{testOf(rows, begun, "expect: {requests: {print: {text: other}}}"), `t.yaml:6: the request of print is {"text":"secret text"}, want {"text":"other"}`},
		{testOf(begun, "expect: {requests: {greet.undo: x}}"), "greet.undo has not been called"},
		{testOf("rows: {public.customer: {}}"), `t.yaml:4: t: rows: the process reads no table "public.customer" (did you mean "public.customers"?)`},
		{testOf("rows: {public.customers: {email: secret}}"), "t.yaml:4: t: rows: a row is a mapping of columns"},
	} {
		trial, err := runTest(t, greeting, c.file)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s\ngot %v, want %s", c.file, err, c.want)
		}
		if trial != nil && strings.Contains(asJSON(t, trial.History), "secret") {
			t.Errorf("%s\nan event has the value of a row: %s", c.file, asJSON(t, trial.History))
		}
	}
}

func TestMistakesOfRows(t *testing.T) {
	_, err := processfile.Parse("p.yaml", []byte(`process: p
start: begun
key: data.id
rows:
  customer: {customers: data.id}
  two: {a.b: key, a.c: key}
steps:
  - one: {emit: {sent: {email: rows.customer.email}}, undo: none}
  - two: {http: {service: s, post: rows.customer.email}, undo: none}
  - three: {sql: {function: a.b, with: {name: "rows.customer.first + ' '"}}, undo: none}
  - four: {sql: {function: a.b, with: {all: rows.customer}}, undo: none}
  - five: {sql: {function: a.b, with: {name: rows.custommer.name}}, undo: none}
`))
	const misplaced = "CEL, column 1: undeclared reference to 'rows'; a column of a row must be a whole value " +
		"in the body or the arguments of a call, as in {email: rows.customer.email}"
	const maxRows = 16
	for _, want := range []string{
		`p.yaml:5: rows.customer: "customers" is no table with its schema`, "p.yaml:5: rows.customer: CEL", "p.yaml:6: rows.two needs one table",
		"p.yaml:8: steps.one.emit.sent.email: " + misplaced, "p.yaml:9: steps.two.http.post: " + misplaced,
		"p.yaml:10: steps.three.sql.with.name: " + misplaced, "p.yaml:11: steps.four.sql.with.all: " + misplaced,
		`p.yaml:12: steps.five.sql.with.name: rows has no "custommer" (did you mean "customer"?)`,
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q is not in:\n%v", want, err)
		}
	}
	more := func(n int) string {
		text := "rows:\n"
		for i := range n {
			text += fmt.Sprintf("  r%d: {a.b: key}\n", i)
		}
		return strings.Replace(greeting, "rows:\n", text, 1)
	}
	if got := parsed(t, more(maxRows-2)).Warnings(); len(got) != maxRows-2 || got[0].Error() != "p.yaml:6: no call uses rows.r0; remove it" {
		t.Errorf("warnings: %v", got)
	}
	if _, err := processfile.Parse("p.yaml", []byte(more(maxRows-1))); !strings.Contains(fmt.Sprint(err), "at most 16 rows") {
		t.Errorf("too many rows: %v", err)
	}
}

func TestCheckRows(t *testing.T) {
	table := func(name string, key []int, columns ...string) *row.Schema {
		s := &row.Schema{Key: key}
		s.Namespace, s.Name, _ = strings.Cut(name, ".")
		for _, column := range columns {
			s.Columns = append(s.Columns, row.Column{Name: column})
		}
		return s
	}
	customers, lines := table("public.customers", []int{0}, "id", "email", "address"), table("public.lines", []int{0, 1}, "a", "b", "text")
	for want, tables := range map[string][]*row.Schema{
		"[]": {customers, lines},
		`[p.yaml:7: rows.line: the table public.lines is not captured (did you mean "public.line"?); add it`: {customers, table("public.line", nil)},
		"[p.yaml:7: rows.line: the key of public.lines is [a]; give one value for each column":               {customers, table("public.lines", []int{0}, "a", "text")},
		`p.yaml:11: rows.customer: public.customers has no column "email" (did you mean "mail"?)]`:           {table("public.customers", []int{0}, "id", "mail", "address"), lines},
		"[p.yaml:6: rows.customer: lanternist.pending is captured":                                           {customers, lines, table("lanternist.pending", nil)},
	} {
		if got := fmt.Sprint(parsed(t, greeting).CheckRows(tables)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
