package search

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

const (
	// keywordIgnoreAbove is the longest value that is indexed as a keyword, in UTF-16 code units. Each has up to 3
	// bytes in UTF-8, and Lucene accepts 32,766 bytes. Longer values are stored, and not found.
	keywordIgnoreAbove = 8191
	// exactIgnoreAbove is the same for the keyword beside a text, which long texts do not need.
	exactIgnoreAbove = 1024
	// dateFormat accepts what row.AppendJSON writes, except infinities: ISO 8601, years BC, and years of five to seven
	// digits.
	dateFormat = "strict_date_optional_time_nanos||strict_date_optional_time" +
		"||yyyy-MM-dd['T'HH:mm:ss" + fractionFormat + "[XXX]] G" +
		"||[uuuuuuu][uuuuuu][uuuuu]-MM-dd['T'HH:mm:ss" + fractionFormat + "[XXX]]"
	fractionFormat = "[.SSSSSS][.SSSSS][.SSSS][.SSS][.SS][.S]"
	// vectorDimensionsMax is how many dimensions a dense_vector may have.
	vectorDimensionsMax = 4096
)

// properties is the "properties" object of a mapping.
type properties = map[string]any

// deriveProperties returns the mapping of fields, from their column types and the types that the definition asks for.
// inList reports that the fields belong to an object in a list.
func deriveProperties(fields []views.Field, inList bool) properties {
	props := make(properties, len(fields))
	for i := range fields {
		props[fields[i].Name] = deriveField(&fields[i], inList || fields[i].Many)
	}
	return props
}

func deriveField(f *views.Field, inList bool) map[string]any {
	if len(f.Children) == 0 {
		t := &f.Type
		if inList {
			t = &row.Type{Class: row.Array, Elem: t}
		}
		return scalarMapping(t, f.As)
	}
	switch f.As {
	case "", "object":
		return map[string]any{"properties": deriveProperties(f.Children, inList)}
	case "nested":
		// Filters need separate elements. Text, sorting and facets use the document as a whole, so it has the values
		// too.
		return map[string]any{"type": "nested", "include_in_root": true, "properties": deriveProperties(f.Children, inList)}
	default: // flattened, none, …: the whole object is one field
		return namedMapping(f.As, row.JSON)
	}
}

// scalarMapping returns the mapping of a column or computed value. Elasticsearch has no arrays: a field holds one value
// or many.
func scalarMapping(t *row.Type, as string) map[string]any {
	list := t.Class == row.Array
	t = t.Element()
	if as == "" && t.Class == row.Vector && !list { // a field has one vector
		as = vectorType(t)
	}
	if as != "" {
		m := namedMapping(as, t.Class)
		if as == "dense_vector" && t.Class == row.Vector && t.Mod > 0 {
			m["dims"] = t.Mod
		}
		if isNumberType(as) {
			m["ignore_malformed"] = true // text that is no number, and numbers beyond the type's range
		}
		if as == "boolean" && t.Class != row.Bool {
			m["ignore_malformed"] = optional(true)
		}
		return m
	}
	switch t.Class {
	case row.String:
		return namedMapping("string", t.Class)
	case row.Bool:
		return namedMapping("boolean", t.Class)
	case row.Int:
		if t.Name == "smallint" || t.Name == "integer" {
			return namedMapping("integer", t.Class)
		}
		return namedMapping("long", t.Class)
	case row.Float, row.Numeric, row.Money:
		return namedMapping("double", t.Class)
	case row.HStore:
		return namedMapping("flattened", t.Class)
	case row.Geometry:
		return namedMapping(query.GeometryType(t), t.Class)
	case row.Date, row.Timestamp, row.TimestampTZ:
		return namedMapping("date", t.Class)
	case row.JSON, row.Point, row.Vector:
		return namedMapping("none", t.Class)
	case row.Bytea:
		return map[string]any{"type": "keyword", "index": false, "doc_values": false}
	default: // ids, enums, times, networks and whatever has no class: found by their exact text
		return namedMapping("keyword", t.Class)
	}
}

// vectorType returns the type by which a vector can be searched. A vector without a declared number of elements, or
// with too many, is only stored.
func vectorType(t *row.Type) string {
	if t.Mod < 1 || t.Mod > vectorDimensionsMax {
		return "none"
	}
	return "dense_vector"
}

// namedMapping returns the mapping of a type by name, with the options that it needs to accept as many values of the
// class as possible. Names other than "string" (a text with a keyword beside it) and "none" (stored, not indexed) are
// Elasticsearch's.
//
// Elasticsearch lists fields with values that were not indexed, because of ignore_above or ignore_malformed, in
// _ignored, which hits show and filters find. Places do not have ignore_malformed, because Elasticsearch would move
// impossible places to other ones.
func namedMapping(name string, class row.Class) map[string]any {
	m := map[string]any{"type": name}
	switch name {
	case "string":
		m["type"] = "text"
		m["fields"] = map[string]any{"keyword": map[string]any{"type": "keyword", "ignore_above": exactIgnoreAbove}}
	case "none":
		m["type"] = "object"
		m["enabled"] = false
	case "keyword", "flattened", "wildcard":
		m["ignore_above"] = keywordIgnoreAbove
	case "date", "date_nanos":
		m["format"] = dateFormat
		m["ignore_malformed"] = true // infinity; for date_nanos also what is not in 1970 to 2262
	case "ip":
		m["ignore_malformed"] = true // networks with a mask
	case "scaled_float":
		m["scaling_factor"] = 100
	case "dense_vector":
		m["similarity"] = "l2_norm" // the others refuse a vector of zeros
	}
	if (class == row.Float || class == row.Numeric) && isNumberType(name) {
		m["ignore_malformed"] = true // NaN and infinity
	}
	return m
}

func isNumberType(name string) bool {
	switch name {
	case "byte", "short", "integer", "long", "unsigned_long", "half_float", "float", "double", "scaled_float":
		return true
	}
	return false
}

// overlay lays the definition's own properties over derived ones. A name may be a path ("items.sku"). An entry
// with another type replaces the derived one, other entries are merged into it.
func overlay(props properties, own map[string]any) properties {
	props = maps.Clone(props)
	for _, name := range slices.Sorted(maps.Keys(own)) { // an object before its paths
		value := own[name]
		if parent, rest, dotted := strings.Cut(name, "."); dotted {
			name, value = parent, map[string]any{"properties": map[string]any{rest: value}}
		}
		entry, isMap := value.(map[string]any)
		derived, known := props[name].(map[string]any)
		if isMap && known {
			value = overlayField(derived, entry)
		} else if isMap && isObject(entry["type"]) {
			value = overlayField(map[string]any{"properties": properties{}}, entry) // paths below it
		}
		props[name] = value
	}
	return props
}

func overlayField(derived, own map[string]any) map[string]any {
	newType, has := own["type"]
	oldType := derived["type"]
	objects := isObject(oldType) && isObject(newType)
	if has && newType != oldType && !objects {
		return own
	}
	merged := maps.Clone(derived)
	if newType == "nested" {
		merged["include_in_root"] = true // as in deriveField, unless own says otherwise
	}
	for key, value := range own {
		below, isMap := value.(map[string]any)
		had, hadMap := derived[key].(map[string]any)
		switch {
		case key == "properties" && isMap && hadMap:
			merged[key] = overlay(had, below)
		default:
			merged[key] = value
		}
	}
	return merged
}

func isObject(kind any) bool { return kind == nil || kind == "object" || kind == "nested" }

// countProperties returns the number of fields of a mapping, as index.mapping.total_fields.limit counts them.
func countProperties(props properties) int {
	n := 0
	for _, value := range props {
		n++
		if m, ok := value.(map[string]any); ok {
			for _, key := range []string{"properties", "fields"} {
				if below, ok := m[key].(map[string]any); ok {
					n += countProperties(below)
				}
			}
		}
	}
	return n
}
