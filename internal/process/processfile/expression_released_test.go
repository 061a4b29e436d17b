package processfile

import (
	"encoding/json"
	"testing"

	"github.com/lanternist/lanternist/internal/expr/exprtest"
	"github.com/lanternist/lanternist/internal/process"
)

func TestExpressionResults(t *testing.T) {
	p := &parser{process: &process.Process{Columns: exprtest.Table().Columns, ColumnText: columnText}}
	v := &process.Values{Process: p.process}
	if err := json.Unmarshal(exprtest.JSON(), &v.Columns); err != nil {
		t.Fatal(err)
	}
	exprtest.Run(t, exprtest.Place{Name: "processes", Variable: "state", Evaluate: func(text string) (typ, result string) {
		p.Problems = nil
		e := p.compile(text, 1, "x", withState)
		if e == nil {
			return "", exprtest.Refused
		}
		out, err := (&process.Template{Value: e}).JSON(v)
		if err != nil {
			return "", exprtest.Failed
		}
		return "", string(out)
	}})
}
