package views

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/row"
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
