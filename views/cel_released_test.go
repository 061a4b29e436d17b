package views

import (
	"slices"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/internal/expr/exprtest"
	"github.com/lanternist/lanternist/row"
)

// evaluateField returns the type and the JSON of a field of the sample row.
func evaluateField(text string) (typ, result string) {
	table := exprtest.Table()
	defs, err := Parse("v.yaml", []byte("view: v\nfrom: sample\nsearch:\nfields: {x: {cel: "+strconv.Quote(text)+"}}\n"))
	if err != nil {
		return "", err.Error()
	}
	compiled, err := Compile(defs, []*row.Schema{table})
	if err != nil {
		return "", exprtest.Refused
	}
	v, values := compiled[0], exprtest.Values()
	in := &instance{object: v.root, composer: v.Composer()}
	for _, s := range v.root.slots {
		in.values = append(in.values, values[slices.IndexFunc(table.Columns, func(c row.Column) bool { return c.Name == s.name })])
	}
	f := v.root.exprs[0]
	typ = f.program.celType.String() + " " + v.Hash()[:4]
	out, err := in.appendField(nil, f)
	if err != nil {
		return typ, exprtest.Failed
	}
	return typ, string(out)
}

// The recorded type includes the beginning of the view's hash.
func TestExpressionResults(t *testing.T) {
	exprtest.Run(t, exprtest.Place{Name: "views", Variable: "row", Evaluate: evaluateField})
}
