package views

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// lookupPath finds the value of one declared lookup in a composed document.
type lookupPath struct {
	lookup Lookup
	parts  []lookupPart
}

// lookupPart is a chain of one joins, and the field at its end: a field of the document, or a column.
type lookupPart struct {
	joins []*join
	field *field // nil if only other branches of the union have it
}

// LookupType returns the type of a field or a column that a lookup names; nil if none does.
func (v *View) LookupType(path string) *row.Type {
	for i := range v.lookups {
		if k := slices.Index(v.lookups[i].lookup.Fields, path); k >= 0 {
			return &v.lookups[i].parts[k].field.typ
		}
	}
	return nil
}

// lookups compiles the declared lookups.
func (c *compiler) lookups(root *object, def *cacheDef) {
	for _, words := range def.lookups {
		var path lookupPath
		var lookup Lookup
		var fieldTypes []*row.Type
		for _, w := range words {
			if w.text == "" {
				continue
			}
			lookup.Fields = append(lookup.Fields, w.text)
			if c.scope != nil && c.scope.lacks(w.text) {
				path.parts = append(path.parts, lookupPart{})
			} else if part, ok := c.lookupPart(root, w); ok {
				path.parts = append(path.parts, part)
				fieldTypes = append(fieldTypes, &part.field.typ)
				c.checkLookupType(w, len(path.parts), part.field)
			}
		}
		lookup.setTypes(fieldTypes)
		path.lookup = lookup
		for _, other := range c.made.cache.Lookups {
			if other.Name() == lookup.Name() {
				c.failf(words[0].line, "lookup %s is declared twice", lookup.Name())
			}
		}
		c.made.lookups = append(c.made.lookups, path)
		c.made.cache.Lookups = append(c.made.cache.Lookups, lookup)
	}
}

// checkLookupType reports a type whose equal values the lookup can miss, and notes the rules of its values.
func (c *compiler) checkLookupType(w word, part int, f *field) {
	t, computed := &f.typ, f.kind == exprField && !f.keepsColumn()
	if _, err := sqlvalue.EqualityOf(t); err != nil && !computed {
		c.failf(w.line, "lookup %q finds only the same text, because %v; if that is enough, look up a field with cel: string(row.COLUMN)",
			w.text, err)
	}
	if computed && t.Class == row.Float {
		c.failf(w.line, "lookup %q can miss a computed double with over 15 digits; look up a column, or put int(…) or string(…) around the expression", w.text)
	}
	if t.Class == row.Bytea && (f.kind == exprField || f.kind == mergeField) {
		c.dependsOn("lookup of computed bytes")
	}
	if e := lookupEquality(t); t.Class == row.String && !isNarrow(t) && e != sqlvalue.Same {
		c.dependsOn(fmt.Sprintf("lookup by value %d.%d: %s %s", len(c.made.lookups), part, e, e.Rules()))
	}
	if sqlvalue.IsCaseless(t) && t.Casing != "" {
		c.dependsOn("lookup with casing " + t.Casing)
	}
}

// lookupPart finds the field that a path names.
func (c *compiler) lookupPart(root *object, w word) (lookupPart, bool) {
	var part lookupPart
	o, rest := root, w.text
	for {
		name, tail, nested := cutPath(rest)
		f := c.env.members[o][name]
		if _, declared := c.env.members[o][name]; declared && f == nil {
			return part, false // the field has a problem of its own
		}
		switch {
		case f == nil && o == root && !nested:
			column := o.column(name)
			if column < 0 {
				c.noLookup(o, w, name)
				return part, false
			}
			o.names(name, w.line)
			slot := o.shownSlot(column)
			part.field = &field{kind: columnField, slot: slot, typ: o.slots[slot].typ}
			return part, true
		case f == nil:
			c.noLookup(o, w, name)
			return part, false
		case f.kind != joinField && !nested:
			if !f.isOneValue() {
				c.failf(w.line, "lookup %q: %s is not one value", w.text, name)
				return part, false
			}
			part.field = f
			return part, true
		case f.kind == joinField && f.join.many:
			c.failf(w.line, "lookup %q: %s is a list; a lookup has one value for each document", w.text, name)
			return part, false
		case f.kind != joinField || (f.join.value >= 0) == nested:
			c.failf(w.line, "lookup %q does not name one value", w.text)
			return part, false
		}
		part.joins = append(part.joins, f.join)
		o = f.join.target
		if f.join.value >= 0 {
			part.field = &field{kind: columnField, slot: f.join.value, typ: o.slots[f.join.value].typ}
			return part, true
		}
		rest = tail
	}
}

// isOneValue reports whether the field, which must not be a join, is a string, a number or a boolean in every document.
func (f *field) isOneValue() bool {
	switch f.kind {
	case exprField:
		return !f.program.many && isOneValue(&f.typ)
	case mergeField:
		return !f.merge.many() && f.merge.result != wholeRow && isOneValue(&f.typ)
	}
	return !f.isList() && isOneValue(&f.typ)
}

// isOneValue reports whether the JSON of a type is a string, a number or a boolean.
func isOneValue(t *row.Type) bool {
	switch t.Class {
	case row.JSON, row.Array, row.Point, row.Vector, row.HStore, row.Geometry:
		return false
	}
	return true
}

func (c *compiler) noLookup(o *object, w word, name string) {
	names := append(columnNames(o.schema), c.env.names(o)...)
	c.failf(w.line, "lookup %q: neither a field of the document nor a column of %s%s", w.text, o.schema.QualifiedName(), suggestion(name, names))
}

func cutPath(path string) (name, tail string, nested bool) {
	for i := range len(path) {
		if path[i] == '.' {
			return path[:i], path[i+1:], true
		}
	}
	return path, "", false
}

// value returns the lookup's value for a document; "" if a part of it is null.
func (l *lookupPath) value(root *instance) (string, error) {
	parts := make([]string, len(l.parts))
	for i := range l.parts {
		text, err := l.parts[i].value(root)
		if err != nil || text == "" {
			return "", err
		}
		parts[i] = text
	}
	return l.lookup.Value(parts...), nil
}

// value returns the text of the field, as in the document but without the quotes of JSON.
func (p *lookupPart) value(in *instance) (string, error) {
	if p.field == nil {
		return "", nil
	}
	for _, j := range p.joins {
		r, err := in.rows(j)
		if err != nil || len(r.all) == 0 {
			return "", err
		}
		in = &r.all[0]
	}
	switch p.field.kind {
	case aggregateField:
		text, ok, err := in.aggregateText(nil, p.field.aggregate)
		if err != nil || !ok {
			return "", err
		}
		return lookupText(&p.field.typ, text), nil
	case mergeField:
		return in.mergeLookup(p.field)
	case exprField:
		v, err := in.exprValue(p.field)
		if err != nil {
			return "", err
		}
		return lookupCEL(v)
	}
	v := in.values[p.field.slot]
	if v.Kind != row.Text {
		return "", nil
	}
	return lookupText(&p.field.typ, v.Text), nil
}

// lookupCEL returns the text of an expression's value in a lookup.
func lookupCEL(v ref.Val) (string, error) {
	if v == types.NullValue {
		return "", nil
	}
	if s, ok := v.(types.String); ok {
		return string(s), nil
	}
	text, err := appendCEL(nil, v)
	if err != nil || len(text) == 0 || text[0] != '"' {
		return string(text), err
	}
	var unquoted string
	err = json.Unmarshal(text, &unquoted)
	return unquoted, err
}

// lookupText returns the text of a column's value in a lookup.
func lookupText(t *row.Type, text []byte) string {
	switch t.Class {
	case row.Bool:
		return strconv.FormatBool(string(text) == "t")
	case row.Timestamp, row.TimestampTZ, row.Money:
		return trimQuotes(string(row.AppendJSON(nil, t, text)))
	}
	return string(text)
}

func trimQuotes(s string) string {
	if len(s) >= 2 && s[0] == '"' && s[len(s)-1] == '"' {
		return s[1 : len(s)-1]
	}
	return s
}
