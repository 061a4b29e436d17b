package views

import (
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/row"
)

// field is one compiled field of an object.
type field struct {
	name   string
	kind   fieldKind
	typ    row.Type // of the value, or of each value of a computed list; unused for joins
	as     string
	prefix []byte // what stands before the value in JSON: `{"id":` or `,"total":`; nil when the field is hidden

	slot      int        // for a columnField, or if spellsKey is set
	spellsKey bool       // an aggregateField that was declared as the group key in slot
	join      *join      // joinField
	aggregate *aggregate // aggregateField
	program   *program   // exprField
	merge     *merge     // mergeField
	elements  []*object  // exprField with as: nested: the joined objects that its list contains
	computed  int        // exprField, or mergeField with a function of values: index into object.exprs
}

// join is a compiled one or many join.
type join struct {
	name   string
	index  int // in the joins of the object it belongs to
	many   bool
	hidden bool
	link   *object // link table, or nil
	target *object
	value  int // slot of the target whose value is the result; -1 when it is an object
	limit  int
	order  []orderColumn // the columns of order_by, then the primary key
	unique bool          // at most one row matches: nothing to order

	key, member *field // of the target, if the document shows the list as one object; see keyed.go

	// ownOrder is set if the rows stay in the order in which they are read. Such a join is not reduced.
	ownOrder bool

	where        *program // of a joined row
	when         *program // of the parent row
	throughWhere *program // of a row of the link table

	inExpr    bool         // an expression reads the rows
	inOrder   bool         // a list needs all rows in their order
	inList    bool         // it is the first many join of a list, which no summary has
	reduction *reduction   // nil if documents need all rows
	summary   *joinSummary // nil if the join is always scanned
}

// describe returns the fields for View.Fields.
func (o *object) describe(path string) []Field {
	var list []Field
	for _, f := range o.fields {
		if f.prefix == nil {
			continue
		}
		d := Field{Name: f.name, Path: joinPath(path, f.name), Type: f.typ, As: indexType(f.as)}
		d.Decimal = f.isEvaluated() && f.typ.Class == row.Float && !f.origin().IsBinary()
		switch f.kind {
		case joinField:
			if d.Many = f.join.many; f.join.key != nil {
				d.Type, d.As, d.Many, d.Keyed = jsonbType, "flattened", false, true
			} else if f.join.value >= 0 {
				d.Type = f.join.target.slots[f.join.value].typ
			}
		case aggregateField:
			d.Many = f.isList()
		case exprField:
			d.Many, d.isDuration = f.program.many, f.program.celType.Kind() == types.DurationKind
		case mergeField:
			d.Many = f.merge.many()
		}
		if f.elements != nil {
			d.Children, _ = commonFields(f.elements, d.Path) // unite has checked them
		} else if inner := f.shownObject(); inner != nil {
			d.Children = inner.describe(d.Path)
		}
		list = append(list, d)
	}
	return list
}

// shownObject returns the object whose fields the document has below the field, or nil.
func (f *field) shownObject() *object {
	switch {
	case f.kind == joinField && f.join.value < 0 && f.join.key == nil:
		return f.join.target
	case f.kind == mergeField && f.merge.result == wholeRow:
		return f.merge.join.target
	case f.elements != nil:
		return f.elements[0]
	}
	return nil
}

// joinPath returns the path of a field in the object at path.
func joinPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
