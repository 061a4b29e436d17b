package views

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func tableOfIDs() *row.Schema {
	id := row.Column{Name: "id", Number: 1, Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}}
	return &row.Schema{OID: 1, Namespace: "public", Name: "t", Width: 1, Key: []int{0}, Columns: []row.Column{id}}
}

// Compile follows the aliases of mappings. The YAML decoder does not notice a cycle below a null key.
func TestMappingsThatContainThemselves(t *testing.T) {
	for _, key := range []string{"a", "a: {type: text}, ~"} {
		defs, err := Parse("v.yaml", []byte("view: v\nfrom: t\nfields: {id: }\nsearch: {mappings: &s {"+key+": {properties: *s}}}"))
		if list, _ := Compile(defs, []*row.Schema{tableOfIDs()}); len(list) > 0 {
			t.Errorf("%s: the view was compiled", key)
		}
		if !strings.HasPrefix(fmt.Sprint(err), "v.yaml:4: YAML: the alias *s contains itself") {
			t.Errorf("%s: %v", key, err)
		}
	}
}

func TestRepeatedConflictIsReportedOnce(t *testing.T) {
	defs, err := Parse("v.yaml", []byte("{view: v, from: t, fields: {same: {one: t, on: {id: id}, value: id}}, cache: }"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, []*row.Schema{tableOfIDs()})
	if err != nil {
		t.Fatal(err)
	}
	if got := list[0].Conflicts(map[uint32]*row.Schema{1: nil}).Open.Error(); got != "v.yaml:1: table public.t no longer exists" {
		t.Error(got)
	}
}

func TestDepthOfJoins(t *testing.T) {
	for joins, want := range map[int]string{16: "<nil>", 17: "v.yaml:1: joins nest deeper than 16"} {
		fields := strings.Repeat("{k: {one: t, on: {id: id}, fields: ", joins) + "[id]" + strings.Repeat("}}", joins)
		defs, err := Parse("v.yaml", []byte("{view: v, from: t, fields: "+fields+", search: }"))
		if err == nil {
			_, err = Compile(defs, []*row.Schema{tableOfIDs()})
		}
		if fmt.Sprint(err) != want {
			t.Errorf("%d joins: got %v, want %s", joins, err, want)
		}
	}
}

func TestRefusedFieldIsNotCalledUntyped(t *testing.T) {
	defs, err := Parse("v.yaml", []byte("{view: v, from: t, fields: {refused: {one: t, value: id}, untyped: {cel: dyn(1)}}, search: }"))
	if err == nil {
		t.Fatal("a join without on was accepted")
	}
	list, err := Compile(defs, []*row.Schema{tableOfIDs()})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(list[0].UntypedFields()); got != "[untyped]" {
		t.Errorf("untyped fields: %s", got)
	}
}
