package envelopes

import (
	"fmt"
	"reflect"
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// rowTypes gives CEL the columns that the rows of a rule have, so that a misspelt one is found
// when the rule is compiled.
type rowTypes struct {
	types.Provider
	tables map[string]tableVersions // by the names of their types, which cannot be written in CEL
}

// tableVersions has the definitions of a table.
type tableVersions struct {
	then   *row.Schema   // that the rows have
	now    *row.Schema   // the present one, which has columns that were added later; may be nil
	latest *row.Schema   // the one that was registered last, which may be newer than now; may be nil
	all    []*row.Schema // the oldest first; may be nil
	absent []string      // names of missing columns that are null
}

// exact returns the versions without the columns that were added later.
func (v tableVersions) exact() tableVersions { return tableVersions{then: v.then, all: v.all} }

// isPast reports whether the table has changed since the rows were written. The present definition can have the lower ID,
// if a check of the catalog has found it before the stream sent one from the middle of the migration.
func (v tableVersions) isPast() bool { return v.now != nil && v.now.ID != v.then.ID }

// rowType returns the name of the type that a table's rows have.
func rowType(s *row.Schema) string { return "row(" + s.QualifiedName() + ")" }

// FindStructType knows the types of rows beside those of CEL.
func (t *rowTypes) FindStructType(name string) (*types.Type, bool) {
	if _, ok := t.tables[name]; ok {
		return types.NewTypeTypeWithParam(types.NewObjectType(name)), true
	}
	return t.Provider.FindStructType(name)
}

// FindStructFieldNames lists the columns of a table.
func (t *rowTypes) FindStructFieldNames(name string) ([]string, bool) {
	if v, ok := t.tables[name]; ok {
		return columnNames(v.then), true
	}
	return t.Provider.FindStructFieldNames(name)
}

// FindStructFieldType returns the type of a column and how it is read.
func (t *rowTypes) FindStructFieldType(name, member string) (*types.FieldType, bool) {
	v, ok := t.tables[name]
	if !ok {
		return t.Provider.FindStructFieldType(name, member)
	}
	c := v.column(member)
	if c == nil {
		return nil, false
	}
	return &types.FieldType{
		Type: expr.ColumnType(&c.typ),
		IsSet: func(target any) bool {
			r, ok := target.(*rowValue)
			return ok && c.value(r).IsText()
		},
		GetFrom: func(target any) (any, error) {
			r, ok := target.(*rowValue)
			if !ok {
				return types.NullValue, nil // a column of a row that is not there, such as that before an insert
			}
			if c.isSecretIn(r.schema) {
				return nil, row.SecretError(member)
			}
			value := c.value(r)
			if value.Kind == row.Unchanged {
				return nil, fmt.Errorf("column %s is not known: the row changed before its table was loaded, or while the column was unused", member)
			}
			return expr.ColumnValue(&c.typ, value)
		},
	}, true
}

// origin returns what a column's value comes from. It prefers the present definition of the same type: an enum may have got
// labels, and definitions that a release has stored have neither labels nor collations.
func (t *rowTypes) origin(object, name string) expr.Origin {
	v, ok := t.tables[object]
	if !ok {
		return expr.Origin{}
	}
	c := v.column(name)
	if c.at < 0 || v.now == nil {
		return expr.OriginOf(&c.typ)
	}
	at, presence := v.now.Place(&v.then.Columns[c.at])
	if presence != row.Present || v.now.Columns[at].Type.OID != c.typ.OID {
		return expr.OriginOf(&c.typ)
	}
	present := &v.now.Columns[at].Type
	labels := sqlvalue.Labels(present.Element())
	if slices.ContainsFunc(sqlvalue.Labels(c.typ.Element()), func(label string) bool { return !slices.Contains(labels, label) }) {
		return expr.OriginOf(&c.typ) // a label was renamed since
	}
	return expr.OriginOf(present)
}

func hasEnum(s *row.Schema) bool {
	return slices.ContainsFunc(s.Columns, func(c row.Column) bool { return c.Type.Element().Class == row.Enum })
}

// placedColumn is a column and the place of its value in a row. If at is -1, all rows have the same value.
type placedColumn struct {
	typ       row.Type
	at        int
	otherwise row.Value
}

// column finds a column by its name: in the rows' own version, or else in the newest, for rows that
// are older than the column.
func (v tableVersions) column(name string) *placedColumn {
	if at := v.then.Column(name); at >= 0 {
		return &placedColumn{typ: v.then.Columns[at].Type, at: at}
	}
	if slices.Contains(v.absent, name) {
		return &placedColumn{typ: row.Type{Class: row.JSON}, at: -1, otherwise: row.Value{Kind: row.Null}} // JSON fits every use
	}
	if v.now == nil {
		return nil
	}
	at := v.now.Column(name)
	if at < 0 {
		return nil
	}
	c := &v.now.Columns[at]
	switch place, presence := v.then.Place(c); presence {
	case row.Present: // it was renamed since
		return &placedColumn{typ: v.then.Columns[place].Type, at: place}
	case row.NotYet:
		if c.Switches > 0 {
			return &placedColumn{typ: c.Type, at: -1, otherwise: row.Value{Kind: row.Unchanged}}
		}
		return &placedColumn{typ: c.Type, at: -1, otherwise: c.Default()}
	}
	return nil
}

func (c *placedColumn) isSecretIn(s *row.Schema) bool {
	return c != nil && c.at >= 0 && s.Columns[c.at].Secret
}

func (c *placedColumn) value(r *rowValue) row.Value {
	switch {
	case c.at < 0:
		return c.otherwise
	case c.at >= len(r.values):
		return row.Value{Kind: row.Null} // it is older than the column
	case r.schema.Columns[c.at].Unused():
		return row.Value{Kind: row.Unchanged}
	case !r.complete && r.values[c.at].Kind == row.Null:
		return row.Value{Kind: row.Unchanged} // only the replica identity is known
	}
	return r.values[c.at]
}

// rowValue is a row as CEL sees it.
type rowValue struct {
	schema   *row.Schema
	values   []row.Value
	complete bool // a null is not an unknown value
}

// newRow returns a row as CEL sees it; null if the event does not have the row.
func newRow(s *row.Schema, r row.Row, complete bool) ref.Val {
	if r == nil {
		return types.NullValue
	}
	return &rowValue{schema: s, values: r.Values(nil), complete: complete}
}

// AppendJSON implements expr.JSONAppender: the whole row is an object of its columns.
func (r *rowValue) AppendJSON(dst []byte) ([]byte, error) {
	if err := checkStored(r, ""); err != nil {
		return dst, err
	}
	dst = append(dst, '{')
	for i := range r.schema.Columns {
		c := &r.schema.Columns[i]
		value := (&placedColumn{at: i}).value(r)
		if value.Kind == row.Unchanged || c.Secret {
			continue
		}
		if dst[len(dst)-1] != '{' {
			dst = append(dst, ',')
		}
		dst = append(row.AppendJSONString(dst, []byte(c.Name)), ':')
		dst = appendValue(dst, &c.Type, value)
	}
	return append(dst, '}'), nil
}

// appendValue appends the JSON of a column's value.
func appendValue(dst []byte, t *row.Type, v row.Value) []byte {
	if !v.IsText() {
		return append(dst, "null"...)
	}
	return event.AppendValue(dst, t, v.Text)
}

// ConvertToNative always returns an error: a row has no native value in Go.
func (r *rowValue) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("a row is not a %s", t)
}

// ConvertToType knows only the type of the row itself.
func (r *rowValue) ConvertToType(t ref.Type) ref.Val {
	if t == types.TypeType {
		return types.NewObjectType(rowType(r.schema))
	}
	return types.NewErr("a row is not a %s", t.TypeName())
}

// Equal compares the values of two rows.
func (r *rowValue) Equal(other ref.Val) ref.Val {
	o, ok := other.(*rowValue)
	return types.Bool(ok && slices.EqualFunc(r.values, o.values, func(a, b row.Value) bool {
		return a.Kind == b.Kind && string(a.Text) == string(b.Text)
	}))
}

// Type returns the type of the row.
func (r *rowValue) Type() ref.Type { return types.NewObjectType(rowType(r.schema)) }

// Value returns the row itself.
func (r *rowValue) Value() any { return r }
