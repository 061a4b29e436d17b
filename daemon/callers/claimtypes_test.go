package callers

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestTypeWarnings(t *testing.T) {
	const users = `view: users
from: public.orders
cache: {}
fields: {active: , data: , note: , prio: , number: {column: id}, shared: {column: active}, dynamic: {cel: row.data.x}, isNew: {cel: "row.id > 1"},
  count: {cel: "row.id + 1"}, names: {cel: "[row.note]"}, name: {one: public.orders, on: {id: id}, value: note},
  orgs: {many: public.orders, on: {id: id}, value: id}, teams: {many: public.orders, on: {id: id}, fields: [id]}}
`
	table := &row.Schema{ID: 1, OID: 1, Namespace: "public", Name: "orders", Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}},
		{Name: "note", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}},
		{Name: "active", Type: row.Type{OID: 16, Mod: -1, Name: "boolean", Class: row.Bool}},
		{Name: "data", Type: row.Type{OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}},
		{Name: "prio", Type: row.Type{OID: 20000, Mod: -1, Name: "prio", Class: row.Enum, Labels: "low\x00high\x00"}},
	}}
	cfg := accessConfig(t, `scopes: ["queue:mail", admin]`, "claims: {shared: a}", "{id: jwt.oid}",
		"{id: jwt.oid}, claims_from: {view: users, claims: [active, data, note, prio, number, shared, dynamic, isNew, count, names, name, orgs, teams]}")
	for _, c := range []struct{ when, rows, want string }{
		{"true", "{id: user.teams}", "rule r of view orders compares id with user.teams, which is a list of objects"},
		{"true", "{any: [{id: user.orgs}, {note: user.active}]}", "user.active, which is a boolean"},
		{"true", "{active: user.number}", "use a claim of type boolean"},
		{"true", `{prio: "'urgent'"}`, `"urgent", which is no label of prio`},
		{"user.orgs", "all", "user.orgs as a condition, but it is a list of numbers"},
		{"user.active && !user.note", "all", "user.note as a condition"},
		{"user.active == 'true'", "all", "compares a text with user.active"},
		{"'a' != user.names", "all", "compares a text with user.names"},
		{"'1' in user.orgs", "all", "looks for a text in user.orgs"},
		{"has(user.orgs) && user.orgs != null && user.orgs != [] && 1 in user.orgs", "{id: user.note, note: user.orgs, active: user.active}", ""},
		{"user.data && user.dynamic && user.isNew && user.count == 1.0", `{id: "user.teams.map(t, t.id)", prio: "['low', 'high']"}`, ""},
		{"user.shared == 'a' && user.name == 'a' && user.prio == 'low' && 'a' in user.names", `{id: user.shared, note: user.name, prio: "[]"}`, ""},
	} {
		defs := slices.Concat(parseView(t, users), parseView(t, "view: orders\nfrom: public.orders\nfields: [id, note, active, prio]\ncache: {}\n"+
			`access: [{rule: r, when: "`+c.when+`", rows: `+c.rows+", fields: all}]"))
		compiled, err := views.Compile(defs, []*row.Schema{table})
		if err != nil {
			t.Fatal(err)
		}
		if got := TypeWarnings(cfg, defs, compiled); len(got) != min(1, len(c.want)) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%s, %s: got %q, want %q", c.when, c.rows, got, c.want)
		}
	}
}
