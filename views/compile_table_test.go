package views

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestTableOfAnotherSchemaIsSuggested(t *testing.T) {
	agents := table(2, 102, "agents", "*id int")
	agents.Namespace = "staff"
	defs, err := Parse("v.yaml", []byte("view: v\nfrom: comments\nfields:\n  agent: {one: agents, on: {id: id}, fields: {id: }}\nsearch: {}\n"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = Compile(defs, []*row.Schema{table(1, 101, "comments", "*id int"), agents})
	if err == nil || !strings.Contains(err.Error(), `table "agents" is not among the captured tables; did you mean "staff.agents"?`) {
		t.Errorf("got %v", err)
	}
}

func TestAllMissingTablesAreReported(t *testing.T) {
	defs, err := Parse("v.yaml", []byte(`view: v
from: posts
fields:
  author:
    one: authors
    on: {id: id}
    fields:
      teams: {many: teams, through: members, on: {id: id}, to: {id: id}, value: id}
search: {}
`))
	if err != nil {
		t.Fatal(err)
	}
	for captured, missing := range map[string]int{"other": 4, "posts": 3} {
		_, err = Compile(defs, []*row.Schema{table(1, 101, captured, "*id int")})
		if err == nil || strings.Count(err.Error(), "add the table to source.tables") != missing || !strings.Contains(err.Error(), `v.yaml:8: table "members"`) {
			t.Errorf("with %s: got %v, want %d tables", captured, err, missing)
		}
	}
}
