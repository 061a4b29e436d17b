package views

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestContainsIsRefused(t *testing.T) {
	things := table(1, 1, "t", "*id int", "name text")
	const searched = "fields: {id: , name: , stored: {column: name, as: none}}\nsearch:\ncontains: "
	var fields, names []string
	for i := range containsMax + 1 {
		fields, names = append(fields, fmt.Sprintf("f%d: {column: name}", i)), append(names, fmt.Sprintf("f%d", i))
	}
	for text, want := range map[string]string{
		searched + "[]":                            "contains is empty",
		searched + "[names]":                       `did you mean "name"`,
		searched + "[id]":                          `give it "as: keyword"`,
		searched + "[stored]":                      "not indexed as a text",
		"fields: [name]\ncache:\ncontains: [name]": "cannot be searched",
		"fields: {" + strings.Join(fields, ", ") + "}\nsearch:\ncontains: [" + strings.Join(names, ", ") + "]": "at most 16",
	} {
		if _, err := compileWith("view: v\nfrom: t\n"+text, []*row.Schema{things}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
}

func TestContainsChangesTheHashButItsOrderDoesNot(t *testing.T) {
	const fields = "from: t, fields: [x, y]"
	for schema, shape := range map[string]string{"public": "union: {a: {" + fields + "}, b: {" + fields + "}}", "t_1": "schemas: {like: t_*}, " + fields} {
		things := table(1, 1, "t", "*id int", "x text", "y text")
		things.Namespace = schema
		with := func(section string) *View {
			return mustCompileWith(t, "{view: v, search: {}, text: {}, "+shape+section+"}", things)
		}
		none, one, both := with(""), with(", contains: x"), with(", contains: [y, x, y]")
		if none.Hash() == one.Hash() || one.Hash() == both.Hash() || both.Hash() != with(", contains: [x, y]").Hash() {
			t.Errorf("%s: the hashes are %s, %s and %s", shape, none.Hash(), one.Hash(), both.Hash())
		}
		if got := fmt.Sprint(both.Contains(), len(both.Outline())-len(none.Outline())); got != "[x y] 2" {
			t.Errorf("%s: the fields and the added lines are %s", shape, got)
		}
	}
}
