package process

import (
	"encoding/json"
	"testing"

	"github.com/lanternist/lanternist/internal/expr/exprtest"
)

func TestExpressionResults(t *testing.T) {
	p := &parser{process: &Process{columns: exprtest.Table().Columns}}
	v := &values{process: p.process}
	if err := json.Unmarshal(exprtest.JSON(), &v.columns); err != nil {
		t.Fatal(err)
	}
	exprtest.Run(t, exprtest.Place{Name: "processes", Variable: "state", Evaluate: func(text string) (typ, result string) {
		p.found = nil
		e := p.compile(text, 1, "x", withState)
		if e == nil {
			return "", exprtest.Refused
		}
		out, err := (&template{value: e}).json(v)
		if err != nil {
			return "", exprtest.Failed
		}
		return "", string(out)
	}})
}
