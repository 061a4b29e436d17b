package search

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/text/embedding"
	"github.com/lanternist/lanternist/internal/text/terms"
)

// Fields are the searchable fields of a view in another sink, which answers the same queries.
type Fields struct{ catalog *catalog }

// FieldType describes one field.
type FieldType struct {
	Path string
	// Type is the type that Elasticsearch would index the field with: "text", "keyword", "integer", "date", "flattened"
	// and so on. "none" is a field that is not indexed.
	Type string
	// NoWords reports that q does not search a text or a keyword.
	NoWords bool
	// NoValues reports that filters, sorts and facets cannot use the field's values.
	NoValues bool
	// Many reports that a document can have several values.
	Many bool
}

// NewFields returns the fields of a view. A text also has its exact value beside it, as ".keyword".
func NewFields(list []FieldType) *Fields {
	c := &catalog{fields: map[string]*field{}, objects: map[string]bool{}}
	for _, of := range list {
		if of.Type == "none" {
			c.objects[of.Path] = true
			continue
		}
		f := &field{path: of.Path, many: of.Many}
		f.describe(of.Type)
		f.words = f.words && !of.NoWords
		switch {
		case of.NoValues:
			f.exact = ""
		case f.text:
			exact := &field{path: of.Path + ".keyword", exact: of.Path + ".keyword"}
			c.fields[exact.path], f.exact = exact, exact.path
		case of.Type == "flattened":
			c.open = append(c.open, f)
		}
		c.fields[f.path] = f
		for at := strings.LastIndexByte(of.Path, '.'); at > 0; at = strings.LastIndexByte(of.Path[:at], '.') {
			c.objects[of.Path[:at]] = true
		}
	}
	c.paths = slices.Sorted(maps.Keys(c.fields))
	return &Fields{c}
}

// WithSections returns the fields of a view with a text or an embedding section. Both may be nil.
func (f *Fields) WithSections(text *terms.Settings, vectors *embedding.Settings) *Fields {
	c := *f.catalog
	c.text, c.embedding = text, vectors
	return &Fields{&c}
}

// Check returns the query with defaults for what it leaves out, or an error that lists all its problems and wraps
// ErrBadQuery. The conditions of its Restriction keep only the values that their fields can hold; the error is
// ErrNotPrepared if a field cannot be compared.
func (f *Fields) Check(q Query) (Query, error) {
	p, err := f.catalog.plan(q)
	if err != nil {
		return q, err
	}
	for i, planned := range p.filters {
		p.query.Filters[i] = planned.Filter // with values in their usual form
	}
	if q.Restriction != nil {
		p.query.Restriction = &Restriction{Visible: q.Restriction.Visible, Key: q.Restriction.Key, SharedStatistics: q.Restriction.SharedStatistics}
		for _, planned := range p.granted {
			p.query.Restriction.Conditions = append(p.query.Restriction.Conditions, planned.Filter)
		}
	}
	return p.query, nil
}
