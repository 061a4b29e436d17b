package contracts

import (
	"encoding/json"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/expr/exprtest"
)

func TestExpressionResults(t *testing.T) {
	exprtest.Run(t, exprtest.Place{Name: "contracts", Variable: "data", Evaluate: func(text string) (typ, result string) {
		c := &mappingCompiler{loader: &loader{}}
		c.made.set = []template{{name: "x"}}
		if c.expression(&c.made.set[0], &yaml.Node{Value: text}); len(c.List) > 0 {
			return "", exprtest.Refused
		}
		out, err := c.made.apply(exprtest.JSON())
		if err != nil {
			return "", exprtest.Failed
		}
		var cast struct{ X json.RawMessage }
		if err := json.Unmarshal(out, &cast); err != nil {
			t.Fatal(err)
		}
		return "", string(cast.X)
	}})
}
