package process_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/row"
)

const ordering = `process: p
start: orders.created
key: data.after.id
columns: {total: numeric, note: text, gift: boolean, charge: text, fence: bigint}
lock: key
on: {orders.updated: {when: data.before.total != data.after.total, set: {note: "'changed'"}}}
steps:
  - charge:
      when: state.gift
      sql: {function: a.b, with: {total: state.total, note: state.note, fence: state.fence}}
      keep: {charge: answer.id}
      undo: {emit: {refunded: {charge: state.charge}}}
`

func TestCheckEvents(t *testing.T) {
	const changed = "data.before.total != data.after.total"
	tables := []*row.Schema{{Namespace: "public", Name: "orders", Columns: []row.Column{
		{Name: "id", Type: row.Type{Name: "numeric", Class: row.Numeric}}, {Name: "total"}, {Name: "gift"}, {Name: "token", Secret: true},
		{Name: "email", Type: row.Type{Name: "public.citext", Class: row.String}},
		{Name: "note", Type: row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "en_US.UTF-8"}}},
		{Name: "rank", Type: row.Type{Name: "public.rank", Class: row.Enum, Labels: "low\x00high\x00"}},
	}}}
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"data.after.id", "data.id", `p.yaml:3: key: the data of orders.created has no "id"; write data.after.id`},
		{"data.after.id", `"has(data.id) ? data.id : data.after.id"`, ""},
		{"data.after.id", "data.after.idd", `p.yaml:3: key: public.orders has no column "idd" (did you mean "id"?)`},
		{"data.after.id", "data.after.email", "p.yaml:3: key: equal values of email (public.citext) can look different"},
		{"data.after.id", "lower(data.after.email)", ""},
		{"orders.created", "orders.deleted", "p.yaml:3: key: data.after is null in orders.deleted; write data.before.id"},
		{"data.before.total", "data.before.totl", `p.yaml:6: on.orders.updated.when: public.orders has no column "totl"`},
		{"gift", "gif", `p.yaml:8: charge uses state.gif, which is always null: public.orders has no column "gif" (did you mean "gift"?)`},
		{"lock: key\n", "", "charge uses state.fence, which is always null"},
		{"orders.", "order.", ""},
		{changed, "data.after.rank >= 'high'", "p.yaml:6: on.orders.updated.when: data.after.rank (public.rank) is compared by its bytes"},
		{changed, "data.after.rank == 'high' && data.after.note != '' && data.after.id > 5", ""},
		{"gift", "token", "charge uses state.token, which is always null: column token looks like a secret"},
		{changed, "data.after.token != null", "p.yaml:6: on.orders.updated.when: column token looks like a secret"},
		{changed, "data.after.email == 'ANN'", "data.after.email (public.citext) is compared by its bytes"},
		{changed, "data.after.email != data.before.email && data.after.email != null", ""},
		{"when: state.gift", "when: state.note < 'b'", "p.yaml:9: steps.charge.when: state.note (text) is compared by its bytes"},
	} {
		p := parsed(t, strings.ReplaceAll(ordering, c.from, c.to))
		got := append(p.CheckEvents(tables), p.Refusals(tables)...)
		if c.want == "" && got != nil || c.want != "" && (len(got) != 1 || !strings.Contains(got[0].Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", c.to, got, c.want)
		}
	}
}

func TestOnlyThePresentEditionIsAccepted(t *testing.T) {
	parsed(t, "edition: 2027\nvalues: sql\n"+ordering)
	_, err := processfile.Parse("p.yaml", []byte("edition: 2026\n"+ordering))
	if got := fmt.Sprint(err); !strings.HasPrefix(got, `p.yaml:1: edition: "2026" is not supported; remove the line`) || strings.Contains(got, "\n") {
		t.Error(got)
	}
}

func TestConditionDoesNotFitColumn(t *testing.T) {
	for when, want := range map[string]string{
		"state.total > '5'":      "p.yaml:9: steps.charge.when: state.total is a number and is compared with a text, which fails",
		"'10.50' != state.total": "state.total is a number and is compared with a text, so they are never equal",
		"state.note == 5":        "state.note is a text and is compared with a number",
		"state.gift == 'true'":   "state.gift is a boolean and is compared with a text",
		"state.note":             "p.yaml:9: steps.charge.when: state.note is a text, and neither true nor false",
		"state.total > 5 && state.fence < 1.5 && state.note != '' && state.gift != null": "",
	} {
		got := parsed(t, strings.Replace(ordering, "when: state.gift", `when: "`+when+`"`, 1)).ExpressionWarnings
		if want == "" && got != nil || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got %v, want %q", when, got, want)
		}
	}
}
