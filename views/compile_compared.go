package views

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

var (
	// textualClasses are the classes whose values the engines compare as texts.
	textualClasses = []row.Class{row.String, row.Enum, row.UUID, row.Time, row.Interval, row.Network, row.Range, row.Composite, row.Other}
	// The search types in which a value stays a text.
	keywordTypes  = []string{"", "string", "keyword", "wildcard"}
	fullTextTypes = []string{"text", "match_only_text", "search_as_you_type"}
)

// comparedFields sets Field.SQL and Field.Rounded in a searched view.
func (c *compiler) comparedFields() {
	if !c.def.searched() {
		return
	}
	eachLeaf(c.made.fields, func(f *Field) {
		if f.As == "nested" && (c.made.search == nil || mappingsAt(c.made.search.Mappings, f.Path) == nil) {
			c.made.warnings = append(c.made.warnings, Problem{File: c.def.File, Line: lineOf(c.def.fields, f.Path), Text: fmt.Sprintf(
				"field %q has as: nested, but is not a list of joined rows; remove that, or name the fields of its objects in search.mappings", f.Path)})
		}
		f.Rounded = isRounded(f.Type.Element(), c.made.indexedAs(f))
		spec := c.made.specOf(f)
		if spec == nil || slices.ContainsFunc(c.def.alphabets, func(a alphabetDef) bool { return a.path.text == f.Path }) {
			return
		}
		c.compareBy(f, spec)
	})
}

// compareBy makes searches compare a field as spec says.
func (c *compiler) compareBy(f *Field, spec *sqlvalue.FieldSpec) {
	collation := spec.Type.Collation
	f.SQL, spec.Strcoll = spec, collation.Locale != "" && !collation.ICU
	if comparer := spec.Comparer(); comparer.HasKeys() {
		c.dependsOn("keys of " + f.Path + " " + comparer.Rules())
	}
}

// eachLeaf calls visit with each field that has no fields of its own.
func eachLeaf(fields []Field, visit func(*Field)) {
	for i := range fields {
		if f := &fields[i]; len(f.Children) == 0 {
			visit(f)
		} else {
			eachLeaf(f.Children, visit)
		}
	}
}

// specOf describes a field for searches that compare as Postgres does. It returns nil if the values are not texts, or
// if the view chooses another comparison by a type or a normalizer.
func (v *View) specOf(f *Field) *sqlvalue.FieldSpec {
	t, as := f.Type.Element(), f.As
	var own map[string]any
	if v.search != nil {
		own = v.search.Mappings
	}
	keyword := false // whether a text mapping has a keyword subfield
	for _, mapping := range mappingsAt(own, f.Path) {
		beside, _ := mapping["fields"].(map[string]any)
		exact, _ := beside["keyword"].(map[string]any)
		if mapping["normalizer"] != nil || exact["normalizer"] != nil || mapping["enabled"] == false {
			return nil
		}
		typ, _ := mapping["type"].(string)
		// A mapping that repeats the field's type is merged into the derived mapping.
		keyword = keyword || exact != nil || typ == "text" && (f.As == "string" || f.As == "" && t.Class == row.String)
		as = cmp.Or(typ, as)
	}
	fullText := slices.Contains(fullTextTypes, as)
	if !slices.Contains(textualClasses, t.Class) || !fullText && !slices.Contains(keywordTypes, as) {
		return nil
	}
	// The rest of a type, such as its OID, can change without an effect on searches.
	compared := row.Type{Name: t.BaseName(), Class: t.Class, Labels: t.Labels, Collation: t.Collation}
	if sqlvalue.IsCaseless(t) {
		compared.Casing = t.Casing
	}
	if f.isDuration { // its text is a literal of an interval
		compared = row.Type{Name: intervalType.Name, Class: row.Interval}
	}
	return &sqlvalue.FieldSpec{Path: f.Path, Type: compared, NoKeys: fullText && !keyword}
}
