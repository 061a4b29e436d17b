package views

import (
	"fmt"
	"reflect"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// columnPath is an expression that only names a Postgres value, such as row.price or doc.author.born_on.
type columnPath struct {
	joins []*join // of one row each; they lead to the object that has the field
	field *field  // for a column of the row, a field that is not part of the view
}

// columnPathOf returns the path that an expression of o is, or nil.
func (t *celTypes) columnPathOf(o *object, e ast.Expr) *columnPath {
	var names []string
	for ; e.Kind() == ast.SelectKind && !e.AsSelect().IsTestOnly(); e = e.AsSelect().Operand() {
		names = slices.Insert(names, 0, e.AsSelect().FieldName())
	}
	if e.AsIdent() == "row" && len(names) == 1 {
		slot := o.addSlot(o.column(names[0]))
		return &columnPath{field: &field{kind: columnField, slot: slot, typ: o.slots[slot].typ}}
	}
	if e.AsIdent() != "doc" || len(names) == 0 {
		return nil
	}
	path := &columnPath{}
	for _, name := range names[:len(names)-1] {
		f := t.members[o][name]
		if f.kind != joinField || f.join.many || f.join.value >= 0 {
			return nil
		}
		path.joins, o = append(path.joins, f.join), f.join.target
	}
	f := t.members[o][names[len(names)-1]]
	if f.isBroken() || f.isEvaluated() && !f.keepsColumn() {
		return nil
	}
	if typ, _ := f.valueType(); typ == nil {
		return nil
	}
	path.field = f
	return path
}

// keepColumn gives a computed field the type and the text of its column, if its expression only names one.
func (c *compiler) keepColumn(o *object, p *program) {
	path := c.env.columnPathOf(o, p.program.Tree())
	if path == nil {
		return
	}
	t, many := path.field.valueType()
	p.column, p.typ, p.many = path, *t, many
}

// keepsColumn reports whether the field is an expression that has the type and the text of a column.
func (f *field) keepsColumn() bool { return f.kind == exprField && f.program.column != nil }

// value returns the value at the end of the path, for a document, a lookup or an aggregate.
func (p *columnPath) value(in *instance) (ref.Val, error) {
	for _, j := range p.joins {
		r, err := in.rows(j)
		if err != nil || len(r.all) == 0 {
			return types.NullValue, err
		}
		in = &r.all[0]
	}
	if p.field.keepsColumn() {
		return in.exprValue(p.field)
	}
	t, many := p.field.valueType()
	if many {
		list, err := in.appendField(nil, p.field)
		return &columnValue{&jsonbType, list}, err
	}
	v, err := in.fieldText(p.field)
	if err != nil || !v.IsText() {
		return types.NullValue, err
	}
	if kind := expr.ColumnType(t).Kind(); kind != types.DoubleKind && kind != types.TimestampKind && kind != types.DynKind {
		return expr.ColumnValue(t, v) // CEL has the same text
	}
	return &columnValue{t, slices.Clone(v.Text)}, nil
}

// fieldText returns Postgres' text of a field that has one value, and that CEL does not compute.
func (in *instance) fieldText(f *field) (row.Value, error) {
	switch f.kind {
	case columnField:
		return in.values[f.slot], nil
	case aggregateField:
		text, ok, err := in.aggregateText(nil, f.aggregate)
		return valueOf(text, ok), err
	case mergeField:
		r, err := in.rows(f.merge.join)
		if err != nil {
			return row.Value{Kind: row.Null}, err
		}
		return f.merge.value(r.all)
	}
	r, err := in.rows(f.join)
	if err != nil || len(r.all) == 0 {
		return row.Value{Kind: row.Null}, err
	}
	return r.all[0].values[f.join.value], nil
}

// columnValue is the value of a field that keeps its column's text. Expressions never see it.
type columnValue struct {
	typ  *row.Type
	text []byte
}

// AppendJSON implements expr.JSONAppender.
func (v *columnValue) AppendJSON(dst []byte) ([]byte, error) {
	return row.AppendJSON(dst, v.typ, v.text), nil
}

// ConvertToNative returns an error, because the value is only written.
func (v *columnValue) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("a %s is not a %s", v.typ.Name, t)
}

// ConvertToType returns an error, because the value is only written.
func (v *columnValue) ConvertToType(t ref.Type) ref.Val {
	return types.NewErr("a %s is not a %s", v.typ.Name, t.TypeName())
}

// Equal reports whether other is the same value.
func (v *columnValue) Equal(other ref.Val) ref.Val { return types.Bool(other == ref.Val(v)) }

// Type returns the CEL type of the column.
func (v *columnValue) Type() ref.Type { return expr.ColumnType(v.typ) }

// Value returns the value itself.
func (v *columnValue) Value() any { return v }
