package views

import (
	"fmt"
	"slices"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// celTypes provides the types of the variables doc and row to CEL. Each object of a view has two types: one with the
// fields of its definition, and one with the columns of its table. So a misspelt field is found when the view is
// compiled, and at run time a field is read by its position instead of its name.
type celTypes struct {
	types.Provider
	view    string
	line    int                           // of the expression that is compiled
	objects map[string]*object            // by the type name of its documents
	rows    map[string]*object            // by the type name of its rows
	alike   map[*object][]*object         // see unite
	members map[*object]map[string]*field // fields that expressions may use so far; nil when broken
}

func newCELTypes(view string) *celTypes {
	return &celTypes{
		Provider: expr.StandardTypes(), view: view,
		objects: map[string]*object{}, rows: map[string]*object{}, members: map[*object]map[string]*field{}, alike: map[*object][]*object{},
	}
}

// add makes the two types of an object. Their names cannot be written in CEL.
func (t *celTypes) add(o *object) {
	o.typ = fmt.Sprintf("document(%s)", joinPath(t.view, o.path))
	o.rowType = fmt.Sprintf("row(%s)", joinPath(t.view, o.path))
	t.objects[o.typ], t.rows[o.rowType] = o, o
	t.members[o] = map[string]*field{}
}

// declare makes a compiled field known to the expressions that follow. f is nil when the field is not compiled
// yet, or has a problem.
func (t *celTypes) declare(o *object, name string, f *field) { t.members[o][name] = f }

// names returns the fields that expressions may use so far, sorted.
func (t *celTypes) names(o *object) []string {
	var names []string
	for name, f := range t.members[o] {
		if f != nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// FindStructType returns the types of the view and those of CEL.
func (t *celTypes) FindStructType(name string) (*types.Type, bool) {
	if t.objects[name] != nil || t.rows[name] != nil {
		return types.NewTypeTypeWithParam(types.NewObjectType(name)), true
	}
	return t.Provider.FindStructType(name)
}

// FindStructFieldNames lists the fields of a type.
func (t *celTypes) FindStructFieldNames(name string) ([]string, bool) {
	if o := t.objects[name]; o != nil {
		return t.names(o), true
	}
	if o := t.rows[name]; o != nil {
		return columnNames(o.schema), true
	}
	return t.Provider.FindStructFieldNames(name)
}

// FindStructFieldType returns the type of a field and how to read it. It marks a requested column as used.
func (t *celTypes) FindStructFieldType(name, member string) (*types.FieldType, bool) {
	if o := t.objects[name]; o != nil {
		objects, fields := t.ofType(o), []*field{}
		for _, one := range objects {
			f := t.members[one][member]
			if fields = append(fields, f); f == nil || !fieldCELType(f).IsExactType(fieldCELType(fields[0])) {
				return nil, false
			}
			switch f.kind {
			case joinField:
				f.join.inExpr = true
			case columnField:
				one.input(f.slot)
			}
		}
		return documentField(objects, fields), true
	}
	if o := t.rows[name]; o != nil {
		column := o.column(member)
		if column < 0 {
			return nil, false
		}
		o.names(member, t.line)
		return rowField(o, o.slot(column)), true
	}
	return t.Provider.FindStructFieldType(name, member)
}

// documentField reads a field of a document or of a joined object. The fields of an absent object are null.
// The objects share one type, and fields[i] is the field of objects[i].
func documentField(objects []*object, fields []*field) *types.FieldType {
	get := func(target any) (any, error) {
		d, ok := target.(*documentValue)
		if !ok {
			return types.NullValue, nil
		}
		return (*instance)(d).fieldValue(fields[max(0, slices.Index(objects, d.object))])
	}
	return &types.FieldType{
		Type: fieldCELType(fields[0]),
		IsSet: func(target any) bool {
			v, err := get(target)
			return err != nil || v != types.NullValue
		},
		GetFrom: get,
	}
}

// rowField reads a column.
func rowField(o *object, at int) *types.FieldType {
	s := o.slots[at]
	return &types.FieldType{
		Type: expr.ColumnType(&s.typ),
		IsSet: func(target any) bool {
			r, ok := target.(*rowValue)
			return ok && r.values[at].Kind == row.Text
		},
		GetFrom: func(target any) (any, error) {
			r, ok := target.(*rowValue)
			if !ok {
				return nil, fmt.Errorf("column %s is read from something that is not a row", s.name)
			}
			return expr.ColumnValue(&s.typ, r.values[at])
		},
	}
}

// fieldCELType returns the CEL type of a field.
func fieldCELType(f *field) *types.Type {
	switch f.kind {
	case joinField:
		t := types.NewObjectType(f.join.target.typ)
		if f.join.value >= 0 {
			t = expr.ColumnType(&f.join.target.slots[f.join.value].typ)
		}
		if f.join.many {
			return types.NewListType(t)
		}
		return t
	case exprField:
		return f.program.celType
	case mergeField:
		return f.merge.celType()
	}
	if f.isList() {
		return types.NewListType(expr.ColumnType(&f.typ))
	}
	return expr.ColumnType(&f.typ)
}

// resultType returns the column type that corresponds to a CEL type, for mappings. It reports whether the value is a
// list of that type.
func resultType(t *cel.Type) (row.Type, bool) {
	switch t.Kind() {
	case types.IntKind, types.UintKind:
		return bigintType, false
	case types.DoubleKind:
		return doubleType, false
	case types.BoolKind:
		return row.Type{OID: 16, Mod: -1, Name: "boolean", Class: row.Bool}, false
	case types.StringKind, types.DurationKind:
		return row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}, false
	case types.BytesKind:
		return row.Type{OID: 17, Mod: -1, Name: "bytea", Class: row.Bytea}, false
	case types.TimestampKind:
		return row.Type{OID: 1184, Mod: -1, Name: "timestamp with time zone", Class: row.TimestampTZ}, false
	case types.ListKind:
		elem, _ := resultType(t.Parameters()[0])
		return elem, true
	}
	return jsonbType, false
}

var jsonbType = row.Type{OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}

var _ ref.Val = (*documentValue)(nil)
