package domain

import (
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/expr/exprtest"
)

func TestExpressionResults(t *testing.T) {
	table := exprtest.Table()
	variables := map[string]any{"after": &rowValue{schema: table, values: exprtest.Values(), complete: true}}
	exprtest.Run(t, exprtest.Place{Name: "rules", Variable: "after", Evaluate: func(text string) (typ, result string) {
		rule := &Rule{data: template{expression: expression{text: text}}}
		compiled, mistakes := rule.compile(table, nil)
		if len(mistakes) > 0 {
			return "", exprtest.Refused
		}
		typ = compiled.data.program.typ.String()
		e, _, err := (&Translator{}).apply(t.Context(), compiled, &event.Event{}, variables)
		if err != nil {
			return typ, exprtest.Failed
		}
		return typ, string(e.Data)
	}})
}
