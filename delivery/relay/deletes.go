package relay

import (
	"encoding/json"
	"slices"

	"cel.dev/cel-go/common/ast"

	"github.com/lanternist/lanternist/event"
)

// DeleteWarnings returns the rules that overlook that data.after is null in events of a type for deleted rows. Each
// warning begins with the name of its setting.
func (r *Route) DeleteWarnings(eventType string) (warnings []string) {
	v := &variables{envelope: &event.Envelope{Type: eventType, Data: json.RawMessage(`{"before":{},"after":null}`)}}
	if selected, err := r.selects(v); err != nil || !selected {
		return nil
	}
	fails := func(x *expression) bool {
		_, err := x.string(v)
		return err != nil && x.readsOnlyAfter()
	}
	why := " reads data.after, which is null in " + eventType + ", so every delete becomes a dead letter; " +
		"use the primary key, as in key.id, or give a fallback with coalesce"
	if r.key != nil && fails(r.key) {
		warnings = append(warnings, "key"+why)
	}
	if r.topic != nil && slices.ContainsFunc(r.topic.expressions, fails) {
		warnings = append(warnings, "topic"+why)
	}
	return warnings
}

// readsOnlyAfter reports whether an expression reads data.after, and nothing else of data, key and metadata.
func (x *expression) readsOnlyAfter() bool {
	var all, after int
	ast.PostOrderVisit(x.program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
		if name := e.AsIdent(); name == "data" || name == "key" || name == "metadata" {
			all++
		}
		if e.Kind() == ast.SelectKind && e.AsSelect().FieldName() == "after" && e.AsSelect().Operand().AsIdent() == "data" {
			after++
		}
	}))
	return after > 0 && after == all
}
