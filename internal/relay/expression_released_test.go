package relay

import (
	"regexp"
	"testing"

	"cel.dev/cel-go/cel"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/expr/celjson"
	"github.com/lanternist/lanternist/internal/expr/exprtest"
)

func TestExpressionResults(t *testing.T) {
	wanted := []*cel.Type{cel.BoolType, cel.IntType, cel.DoubleType, cel.StringType}
	for _, of := range append(wanted, cel.DynType) {
		wanted = append(wanted, cel.ListType(of), cel.MapType(cel.StringType, of))
	}
	named := regexp.MustCompile(` is a (.*), want a bytes$`)
	exprtest.Run(t, exprtest.Place{Name: "relays", Variable: "data", Evaluate: func(text string) (typ, result string) {
		x, err := compile(text, "x", wanted...)
		if err != nil {
			return "", exprtest.Refused
		}
		typ = "dyn"
		if _, err := compile(text, "x", cel.BytesType); err != nil {
			typ = named.FindStringSubmatch(err.Error())[1]
		}
		value, err := x.eval(&variables{envelope: &event.Envelope{Data: exprtest.JSON()}})
		if err != nil {
			return typ, exprtest.Failed
		}
		out, err := celjson.Append(nil, value)
		if err != nil {
			t.Fatal(err)
		}
		return typ, string(out)
	}})
}
