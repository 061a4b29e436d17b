package postgres

import (
	"slices"
	"strconv"
	"strings"
)

// sqlColumn is a column of the SQL view. It stays with its path: while the view lacks that field, it is null.
type sqlColumn struct {
	Name string `json:"name"`
	Path string `json:"path"` // of its field; "" if that is not known, and then any field may take the column
	typ  valueType
}

func indexOfName(columns []sqlColumn, name string) int {
	return slices.IndexFunc(columns, func(c sqlColumn) bool { return c.Name == name })
}

// shownField is a field that the SQL view shows.
type shownField struct {
	path   string
	value  string    // SQL, over the generation's table t
	stored valueType // of value
	typ    valueType // of a new column
	// needed is the narrowest type that holds all values. It differs from typ for a smallint or an integer of the source.
	needed string
	text   bool // see column.Text
	// rounds reports that the field is a computed numeric, for which a column may still be a float.
	rounds bool
}

// shownFields are the fields of a generation that the SQL view shows.
type shownFields struct {
	list   []*shownField
	byPath map[string]*shownField
}

func (s *Store) shownFields(r *record) shownFields {
	fields := shownFields{byPath: map[string]*shownField{}}
	for i := range r.Columns {
		c := &r.Columns[i]
		f := &shownField{path: c.Path, value: c.shown(), typ: valueType{element: c.Type, list: c.List}, needed: c.Type}
		if f.value == "" {
			continue
		}
		if c.Type == sqlText {
			f.typ.collation = collationC
		}
		f.stored = f.typ
		f.text, f.rounds = c.Text, s.isDecimal(c)
		// In "C", ILIKE and lower know only ASCII letters.
		if c.Text && (!c.Indexed || c.Collated) && !c.Facet {
			f.typ.collation = collationDefault
		}
		if narrow := s.sourceTypes[c.Path]; integerBits[narrow] > 0 && c.Type == sqlBigint && r.Hash == s.hash {
			f.needed = narrow
		}
		if c.Shown != "" {
			f.value, f.typ = c.unmapped(f.value)
			f.stored, f.needed = f.typ, c.Shown
		}
		fields.list, fields.byPath[f.path] = append(fields.list, f), f
	}
	return fields
}

// in returns the field's value in a column of a type.
func (f *shownField) in(typ valueType) string {
	if f.rounds && typ.element == sqlFloat && typ.list == f.stored.list {
		return typ.cast(f.value)
	}
	return convert(f.value, f.stored, typ)
}

// of returns the field of a column, or nil if the generation has none.
func (fields shownFields) of(c sqlColumn) *shownField { return fields.byPath[c.Path] }

// place returns the present columns and those that are missing. Each field gets its plain name, unless that belongs to
// another path. A field that has no column then gets a number after its name.
func (fields shownFields) place(present []sqlColumn) []sqlColumn {
	columns := slices.Clone(present)
	take := func(name string, f *shownField) bool {
		i := indexOfName(columns, name)
		switch {
		case slices.Contains(ownColumns, name):
			return false
		case i < 0:
			columns = append(columns, sqlColumn{name, f.path, f.typ})
			return true
		case columns[i].Path == "":
			columns[i].Path = f.path
		}
		return columns[i].Path == f.path
	}
	for _, f := range fields.list {
		take(sqlName(f.path, 1), f)
	}
	for _, f := range fields.list {
		placed := slices.ContainsFunc(columns, func(c sqlColumn) bool { return c.Path == f.path })
		for n := 2; !placed; n++ {
			placed = take(sqlName(f.path, n), f)
		}
	}
	// New columns are in the order of their fields.
	order := map[string]int{}
	for i, f := range fields.list {
		order[f.path] = i
	}
	slices.SortStableFunc(columns[len(present):], func(a, b sqlColumn) int { return order[a.Path] - order[b.Path] })
	return columns
}

// sqlName returns the nth choice for the name of a path's column: "customer_country", then "customer_country_2".
func sqlName(path string, n int) string {
	name, suffix := strings.ReplaceAll(path, ".", "_"), ""
	if strings.HasPrefix(name, "_") { // names with "_" are ours
		name = "f" + name
	}
	if n > 1 {
		suffix = "_" + strconv.Itoa(n)
	}
	return fit(name, nameBytesMax-len(suffix)) + suffix
}

// retyped returns the columns with the types of their fields. An integer column keeps a type that holds all values.
func (fields shownFields) retyped(columns []sqlColumn) []sqlColumn {
	columns = slices.Clone(columns)
	for i, c := range columns {
		if f := fields.of(c); f != nil && (integerBits[c.typ.element] == 0 || !f.fits(c.typ)) {
			columns[i].typ = f.typ
		}
	}
	return columns
}

// fits reports whether a type holds all values of the field as they are. Its collation does not matter.
func (f *shownField) fits(typ valueType) bool {
	bits := integerBits[f.needed]
	return typ.list == f.typ.list && (typ.element == f.typ.element || bits > 0 && integerBits[typ.element] >= bits)
}

// misfits returns the columns whose types do not fit their fields.
func (fields shownFields) misfits(columns []sqlColumn) []sqlColumn {
	return slices.DeleteFunc(slices.Clone(columns), func(c sqlColumn) bool { return fields.of(c) == nil || fields.of(c).fits(c.typ) })
}

// holder returns the first column that has all values of a field, or nil.
func (shownFields) holder(columns []sqlColumn, f *shownField) *sqlColumn {
	if i := slices.IndexFunc(columns, func(c sqlColumn) bool { return c.Path == f.path && f.fits(c.typ) }); i >= 0 {
		return &columns[i]
	}
	return nil
}

// supplement appends a column for each field that none of its columns fits.
func (fields shownFields) supplement(columns []sqlColumn) []sqlColumn {
	for _, f := range fields.list {
		for n := 2; fields.holder(columns, f) == nil; n++ {
			if name := sqlName(f.path, n); indexOfName(columns, name) < 0 {
				columns = append(columns, sqlColumn{name, f.path, f.typ})
			}
		}
	}
	return columns
}
