package reads

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// storedFormsBytesMax limits the converted values of a filter. A character(n) can have ten million characters.
const storedFormsBytesMax = 1 << 20

// addStoredForms makes equality conditions match as they do in SQL. Every engine compares a uuid, a character(n), a
// time, an interval, an address and a range as text, so each value is converted to the form that documents have. The
// original value is kept too, up to query.FilterValuesMax: an expression or an earlier generation may have that form.
func addStoredForms(v *views.View, filters []query.Filter) error {
	size := 0
	for i, f := range filters {
		t := comparedAsText(v, f.Field)
		if f.Op != query.In || t == nil {
			continue
		}
		values := slices.Clone(f.Values)
		for j, written := range f.Values {
			stored, err := storedForm(t, written)
			if err != nil || stored == written { // an invalid value matches nothing
				continue
			}
			if size += len(stored); size > storedFormsBytesMax {
				return fmt.Errorf("%w: filter: %q: the values have more than %d bytes when they are padded to the length of the column; use fewer values, or a prefix",
					query.ErrBadQuery, f.Field, storedFormsBytesMax)
			}
			values[j] = stored
			if len(values) < query.FilterValuesMax {
				values = append(values, written)
			}
		}
		filters[i].Values = values
	}
	return nil
}

// storedForm returns the text that documents have for a value.
func storedForm(t *row.Type, written string) (string, error) {
	switch t.Class {
	case row.UUID, row.String:
		return lookupValue(t, written)
	case row.Time, row.Interval, row.Network, row.Range, row.Other:
		return sqlvalue.Parse(t, written)
	case row.Float: // SQL rounds a literal to a real, and refuses one that is out of range
		if f, err := strconv.ParseFloat(written, 32); err == nil && f != 0 && t.BaseName() == "real" {
			return string(row.AppendFloat(nil, f, true)), nil
		}
	}
	return written, nil
}

// comparedAsText returns the type of one value of a field. It returns nil if the view has no such field, indexes it as
// something other than text, or lets the engines convert its values.
func comparedAsText(v *views.View, path string) *row.Type {
	f := fieldAt(v.Fields(), path)
	if f == nil {
		f = fieldAt(v.Fields(), strings.TrimSuffix(path, ".keyword"))
	}
	if f == nil || f.SQL != nil {
		return nil
	}
	as := f.As
	if options := v.Search(); options != nil {
		as = cmp.Or(mappedType(options.Mappings, f.Path), as)
	}
	if !slices.Contains([]string{"", "string", "text", "keyword", "constant_keyword", "wildcard"}, as) {
		return nil
	}
	t := f.Type
	for t.Class == row.Array && t.Elem != nil {
		mod := max(t.Mod, t.Elem.Mod) // the modifier of an array is that of its elements
		t = *t.Elem
		t.Mod = mod
	}
	return &t
}

// fieldAt returns the field with a path, or nil.
func fieldAt(fields []views.Field, path string) *views.Field {
	for i := range fields {
		if fields[i].Path == path {
			return &fields[i]
		}
		if f := fieldAt(fields[i].Children, path); f != nil {
			return f
		}
	}
	return nil
}

// mappedType returns the type that mappings give a field, or "".
func mappedType(properties map[string]any, path string) string {
	for name, value := range properties {
		mapping, _ := value.(map[string]any)
		if typ, ok := mapping["type"].(string); ok && name == path {
			return typ
		}
		if rest, ok := strings.CutPrefix(path, name+"."); ok {
			inner, _ := mapping["properties"].(map[string]any)
			if typ := mappedType(inner, rest); typ != "" {
				return typ
			}
		}
	}
	return ""
}
