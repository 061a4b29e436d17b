package check

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

func TestViewWithoutAnInheritingTableIsNamed(t *testing.T) {
	parent, child := sampleTable(), *sampleTable()
	child.OID, child.Name = parent.OID+1, "child"
	report := &cdc.Report{Tables: []*row.Schema{parent, &child}, Children: map[uint32][]uint32{parent.OID: {child.OID}}}
	for text, want := range map[string]int{
		"from: sample\nfields: {i: }": 1,
		"from: child\nfields: {i: }":  0,
		"union: {a: {from: sample, fields: {i: }}, b: {from: child, fields: {i: }}}": 0,
	} {
		defs, err := views.Parse("v.yaml", []byte("view: v\nsearch:\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		compiled, err := views.Compile(defs, report.Tables)
		if err != nil {
			t.Fatal(err)
		}
		if got := inheritanceWarnings(compiled, report); len(got) != want || want > 0 && !strings.Contains(got[0].What, "such as public.child") {
			t.Errorf("%s: got %+v", text, got)
		}
	}
}
