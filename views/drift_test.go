package views_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views"
)

func TestDrift(t *testing.T) {
	const (
		table = `from: projects
where: doc.open
fields:
  open: {cel: row.listed, hidden: true}
  scope: {column: org}
  members: {many: members, on: {project: id}, where: row.active, fields: {who: , label: }}
  readers: {cel: "doc.members.map(m, m.who)"}
  size: {count: members}
access: [{rule: r, rows: {scope: user.org, readers: user.id, members.who: user.id}, fields: all}]`
		rule    = "\naccess: [{rule: r, rows: {scope: user.org}, fields: all}]"
		union   = "union:\n  a: {from: a, fields: {scope: {column: org}}}\n  b: {from: b, fields: {scope: {column: owner}}}" + rule
		groups  = "from: a\ngroup_by: {scope: org}\nrows: {where: row.paid}\nfields: {n: {count: rows}}" + rule
		tenants = "schemas: {like: t_*, field: scope}\nfrom: a\nfields: {id: }" + rule
		all     = "[members.label members.who readers scope size]"
	)
	parse := func(text string) *views.Definition {
		defs, err := views.Parse("v.yaml", []byte("view: v\ncache: {}\n"+text+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		return defs[0]
	}
	for _, c := range []struct{ view, now, was, want string }{
		{table, "projects", "public.projects", "{false [] []}"},
		{table, "  size: {count: members}\n", "", "{false [] []}"},
		{table, ", label: ", "", "{false [] []}"},
		{table, "label: ", "label: {column: email}", "{false [] [members.label readers]}"},
		{table, "  size:", "  email:\n  size:", "{false [] [email]}"},
		{table, "column: org", "column: team", "{false [scope] [scope]}"},
		{table, "who: ,", "who: {column: inviter},", "{false [members.who readers] [members.who readers]}"},
		{table, "where: row.active, ", "", "{false [members.who readers] [members.label members.who readers size]}"},
		{table, "where: doc.open\n", "", "{true [] " + all + "}"},
		{table, "row.listed", "row.known", "{true [] " + all + "}"},
		{table, "projects", "drafts", "{true [members.who readers scope] " + all + "}"},
		{union, "owner", "team", "{false [scope] [scope]}"},
		{union, "  b:", "  c:", "{true [] [scope]}"},
		{groups, "scope: org", "scope: team", "{true [scope] [n scope]}"},
		{groups, "row.paid", "row.sent", "{true [] [n scope]}"},
		{tenants, "from: a", "from: a\nwhere: row.listed", "{false [] []}"},
		{tenants, "t_*", "t*", "{true [] [id scope]}"},
	} {
		d := parse(c.view).Drift(parse(strings.Replace(c.view, c.now, c.was, 1)))
		if got := fmt.Sprintf("{%t %v %v}", d.Documents, d.Compared, d.Shown); got != c.want {
			t.Errorf("%q was %q: got %s, want %s", c.now, c.was, got, c.want)
		}
	}
}
