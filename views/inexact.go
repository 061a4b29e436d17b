package views

import (
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// InexactKind names the values with which a read can differ from SQL.
type InexactKind string

// The kinds, as check shows them.
const (
	InexactDigits    InexactKind = "numbers of over 15 digits"
	InexactTimes     InexactKind = "fractions of a millisecond"
	InexactLongTexts InexactKind = "long texts"
	InexactFacets    InexactKind = "facets of equal values in several spellings"
	InexactIDs       InexactKind = "ids in another spelling"
)

// Inexact is a line of a view whose type allows values that reads do not treat as SQL does.
type Inexact struct {
	Kind InexactKind
	File string
	Line int
}

const (
	// doubleDigits is how many decimal digits a double always keeps.
	doubleDigits = 15
	// orderedLengthMax is a text length up to which stored keys sort exactly. A Korean syllable counts three times.
	orderedLengthMax = 8
)

// InexactLines returns the lines at which reads of a view can differ from SQL, in the order of its
// fields. elasticsearch chooses the engine that answers searches.
func InexactLines(v *View, elasticsearch bool) (list []Inexact) {
	if v.NeedsExactIDs() {
		list = append(list, Inexact{InexactIDs, v.def.File, cmp.Or(v.def.from.line, v.def.Line)})
	}
	if !v.def.searched() {
		return list
	}
	eachLeaf(v.fields, func(f *Field) {
		line, computed := v.def.Line, false
		if def := v.def.findField(f.Path); def != nil {
			line, computed = def.name.line, def.kind != columnField && def.join == nil
		}
		for _, kind := range slices.Concat(inexactScalars(f, v.indexedAs(f), computed, elasticsearch), inexactTexts(f)) {
			list = append(list, Inexact{kind, v.def.File, line})
		}
	})
	return list
}

// findField returns the innermost definition on a path, or nil. In a union, it is that of the first branch that has one.
func (d *Definition) findField(path string) (found *fieldDef) {
	for _, b := range d.union {
		if found = b.def.findField(path); found != nil {
			return found
		}
	}
	for defs := d.fields; ; defs = found.join.fields {
		name, tail, _ := cutPath(path)
		at := slices.IndexFunc(defs, func(f *fieldDef) bool { return f.name.text == name })
		if at < 0 {
			return found
		}
		if found, path = defs[at], tail; found.join == nil {
			return found
		}
	}
}

// indexedAs returns the type that the view chooses for a field in the search index, or "".
func (v *View) indexedAs(f *Field) string {
	as := f.As
	if v.search != nil {
		for _, mapping := range mappingsAt(v.search.Mappings, f.Path) {
			typ, _ := mapping["type"].(string)
			as = cmp.Or(typ, as)
		}
	}
	return as
}

// isRounded computes Field.Rounded. It is false for floats, because SQL also rounds a literal to their type.
func isRounded(t *row.Type, as string) bool {
	switch t.Class {
	case row.Numeric, row.Money:
		return as == "" || as == "double"
	case row.Timestamp, row.TimestampTZ:
		return as == "" || as == "date"
	}
	return false
}

// inexactScalars returns the kinds of a number or a time. It has none if the view indexes it as something else.
func inexactScalars(f *Field, as string, computed, elasticsearch bool) (kinds []InexactKind) {
	if !slices.Contains([]string{"", "double", "date", "date_nanos"}, as) {
		return nil
	}
	add := func(kind InexactKind, applies bool) {
		if applies {
			kinds = append(kinds, kind)
		}
	}
	t, mod := f.Type.Element(), modifierOf(f)
	switch t.Class {
	case row.Float:
		add(InexactDigits, computed)
	case row.Numeric:
		add(InexactDigits, elasticsearch && (mod < 4 || (mod-4)>>16 > doubleDigits))
	case row.Money:
		add(InexactDigits, elasticsearch)
	case row.Date, row.Timestamp, row.TimestampTZ:
		add(InexactTimes, elasticsearch && isRounded(t, as) && (mod < 0 || mod > 3))
	}
	return kinds
}

// inexactTexts returns the kinds of a field whose values the engines compare as texts.
func inexactTexts(f *Field) (kinds []InexactKind) {
	if f.SQL == nil || f.SQL.NoKeys {
		return nil
	}
	t, c := f.Type.Element(), f.SQL.Comparer()
	if t.Class == row.String && c.OrdersByKey() && (modifierOf(f) < 4 || modifierOf(f)-4 > orderedLengthMax) {
		kinds = append(kinds, InexactLongTexts)
	}
	if one := (row.Type{Name: t.BaseName(), Class: t.Class, Mod: modifierOf(f), Collation: t.Collation}); !sqlvalue.HasOneText(&one) {
		kinds = append(kinds, InexactFacets)
	}
	return kinds
}

// modifierOf returns the modifier of one value. That of an array applies to its elements.
func modifierOf(f *Field) int32 { return max(f.Type.Mod, f.Type.Element().Mod) }
