package views

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func wantRefusal(t *testing.T, tables []*row.Schema, text, want string) {
	t.Helper()
	defs, err := Parse("v.yaml", []byte("{view: v, search: , "+text+"}"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, tables)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	if got := list[0].Refusals(); len(got) != min(len(want), 1) || !strings.Contains(got.Error(), want) {
		t.Errorf("%s: got %q, want %q", text, got.Error(), want)
	}
}

func TestConditionsThatKeepNullsAreRefused(t *testing.T) {
	posts := table(1, 1, "posts", "*id int", "state text", "kind text", "n int")
	posts.Columns[2].NotNull = true
	tables := []*row.Schema{posts}
	const fields = "[state, {up: {one: posts, on: {id: n}, fields: [state, kind], hidden: true}}, {of: {one: posts, on: {id: n}, value: state}}]"
	for where, want := range map[string]string{
		"row.state != 'a'":                      "write (… != … && row.state != null) to drop it, or (… != … || row.state == null) to keep it",
		"'a' != doc.state":                      "doc.state is null",
		"row.n != 1.5":                          "row.n is null",
		"lower(row.state) != 'a'":               "row.state is null",
		"doc.up.state != 'a'":                   "doc.up.state is null",
		"doc.of != 'a'":                         "doc.of is null",
		"!(row.state == 'a')":                   "!(… == …) keeps",
		"!(row.id > 1 || row.state in ['a'])":   "!(… in …) keeps",
		"row.state != 'a' && row.state != null": "",
		"row.state != 'a' || row.state == null": "",
		"row.state != 'a' && has(row.state)":    "",
		"!(row.state in ['a', null])":           "",
		"!['a'].exists(s, s == row.state)":      "",
		"!(row.state != 'a')":                   "",
		"coalesce(row.state, '') != 'a'":        "",
		"row.kind != 'a' && row.state == 'a'":   "",
		"doc.up.kind != 'a'":                    "",
	} {
		wantRefusal(t, tables, fmt.Sprintf("from: posts, fields: %s, where: %q", fields, where), want)
	}
	wantRefusal(t, tables, `union: {a: {from: posts, fields: [n], where: "row.n != 1"}, b: {from: posts, fields: [n]}}`, "row.n is null")
	wantRefusal(t, tables, `from: posts, group_by: [state, kind], fields: [state, kind], where: "doc.kind != 'a' && doc.state != 'a'"`, "doc.state is null")
}

func TestViewWithoutAnInheritingTableIsRefused(t *testing.T) {
	parent, child := table(1, 1, "parent", "*id int"), table(2, 2, "child", "*id int")
	parent.Heirs = map[uint32]string{child.OID: "public.child"}
	for text, want := range map[string]string{
		"from: parent, fields: [id]": "union: {parent: {from: public.parent, fields: …}, child: {from: public.child, fields: …}}",
		"from: child, fields: [id]":  "",
		"union: {a: {from: parent, fields: [id]}, b: {from: child, fields: [id]}}": "",
		"from: other, fields: {p: {one: parent, on: {id: id}, fields: [id]}}":      "give each of them a join",
	} {
		wantRefusal(t, []*row.Schema{parent, child, table(3, 3, "other", "*id int")}, text, want)
	}
}
