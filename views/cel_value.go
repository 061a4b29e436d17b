package views

import (
	"errors"
	"fmt"
	"reflect"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// appendCEL appends the JSON of an expression's result.
func appendCEL(dst []byte, v ref.Val) ([]byte, error) {
	out, err := expr.AppendJSON(dst, v)
	if errors.Is(err, expr.ErrNoJSON) {
		err = fmt.Errorf("%w: %w", ErrEvaluate, err)
	}
	return out, err
}

// activation binds the variables of an expression to an instance.
type activation instance

// ResolveName finds doc and row.
func (a *activation) ResolveName(name string) (any, bool) {
	switch name {
	case "doc":
		return (*documentValue)(a), true
	case "row":
		return (*rowValue)(a), true
	}
	return nil, false
}

// Parent returns nil, because there are no other variables.
func (a *activation) Parent() cel.Activation { return nil }

// documentValue is an instance as CEL sees its document: fields, joined objects and aggregates, each read from
// the mirror only when the expression asks for it.
type documentValue instance

// AppendJSON implements expr.JSONAppender.
func (d *documentValue) AppendJSON(dst []byte) ([]byte, error) {
	return (*instance)(d).appendObject(dst)
}

// ConvertToNative is not needed: results are written by appendCEL.
func (d *documentValue) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("an object of a document is not a %s", t)
}

// ConvertToType returns the type of the object. It supports no other conversion.
func (d *documentValue) ConvertToType(t ref.Type) ref.Val {
	if t == types.TypeType {
		return types.NewObjectType(d.object.typ)
	}
	return types.NewErr("an object of a document is not a %s", t.TypeName())
}

// Equal reports whether the two objects have the same JSON.
func (d *documentValue) Equal(other ref.Val) ref.Val {
	o, ok := other.(*documentValue)
	if !ok {
		return types.False
	}
	a, err := (*instance)(d).appendObject(nil)
	if err != nil {
		return types.WrapErr(err)
	}
	b, err := (*instance)(o).appendObject(nil)
	if err != nil {
		return types.WrapErr(err)
	}
	return types.Bool(string(a) == string(b))
}

// Type returns the type of the object.
func (d *documentValue) Type() ref.Type { return types.NewObjectType(d.object.typ) }

// Value returns the object itself.
func (d *documentValue) Value() any { return d }

// rowValue is an instance as CEL sees its row: the columns of its table.
type rowValue instance

// ConvertToNative returns an error, because a row cannot be a result.
func (r *rowValue) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("a row is not a %s", t)
}

// ConvertToType returns the type of the row. It supports no other conversion.
func (r *rowValue) ConvertToType(t ref.Type) ref.Val {
	if t == types.TypeType {
		return types.NewObjectType(r.object.rowType)
	}
	return types.NewErr("a row is not a %s", t.TypeName())
}

// Equal reports whether other is the same row.
func (r *rowValue) Equal(other ref.Val) ref.Val {
	o, ok := other.(*rowValue)
	return types.Bool(ok && o == r)
}

// Type returns the type of the row.
func (r *rowValue) Type() ref.Type { return types.NewObjectType(r.object.rowType) }

// Value returns the row itself.
func (r *rowValue) Value() any { return r }

// fieldValue returns the CEL value of a field of the instance.
func (in *instance) fieldValue(f *field) (ref.Val, error) {
	switch f.kind {
	case columnField:
		return expr.ColumnValue(&f.typ, in.values[f.slot])
	case joinField:
		return in.joinValue(f.join)
	case aggregateField:
		if f.isList() {
			return in.listValue(f)
		}
		text, ok, err := in.aggregateText(nil, f.aggregate)
		if err != nil {
			return nil, err
		}
		if !ok {
			return types.NullValue, nil
		}
		return expr.ColumnValue(&f.typ, row.Value{Kind: row.Text, Text: text})
	case mergeField:
		return in.mergeValue(f)
	}
	if f.keepsColumn() {
		return f.program.eval(in)
	}
	return in.exprValue(f)
}

// joinValue returns the CEL value of a join: an object, a scalar, or a list of them.
func (in *instance) joinValue(j *join) (ref.Val, error) {
	joined, err := in.rows(j)
	if err != nil {
		return nil, err
	}
	shown := joined.shown(j)
	element := func(i int) (ref.Val, error) {
		if j.value >= 0 {
			return expr.ColumnValue(&j.target.slots[j.value].typ, shown[i].values[j.value])
		}
		return (*documentValue)(&shown[i]), nil
	}
	if !j.many {
		if len(shown) == 0 {
			return types.NullValue, nil
		}
		return element(0)
	}
	return in.composer.celList(len(shown), element), nil
}

// celList returns a CEL list, or the error of an element.
func (*Composer) celList(size int, element func(i int) (ref.Val, error)) ref.Val {
	list := make([]ref.Val, size)
	for i := range list {
		var err error
		if list[i], err = element(i); err != nil {
			return types.WrapErr(err)
		}
	}
	return types.NewRefValList(types.DefaultTypeAdapter, list)
}

// exprValue returns the value of a field that CEL computes. It is evaluated once for the instance.
func (in *instance) exprValue(f *field) (ref.Val, error) {
	if in.computed == nil {
		in.computed = make([]ref.Val, len(in.object.exprs))
	}
	if v := in.computed[f.computed]; v != nil {
		return v, nil
	}
	v, err := in.evaluate(f)
	if err != nil {
		return nil, err
	}
	in.computed[f.computed] = v
	return v, nil
}

func (in *instance) evaluate(f *field) (ref.Val, error) {
	if f.keepsColumn() {
		return f.program.column.value(in)
	}
	if f.kind == exprField {
		return f.program.eval(in)
	}
	r, err := in.rows(f.merge.join)
	if err != nil {
		return nil, err
	}
	return f.merge.folded(r.all)
}
