package query

import (
	"strings"

	"github.com/lanternist/lanternist/internal/sqlvalue"
)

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
	// SQL is set if filters and sorts compare the values as Postgres does.
	SQL *sqlvalue.FieldSpec
}

// CatalogOf returns the catalog of a list of fields. A text also has its exact value beside it, as ".keyword".
func CatalogOf(list []FieldType) *Catalog {
	index := NewIndex()
	for i, of := range list {
		if of.Type == "none" {
			index.Objects[of.Path] = true
			continue
		}
		f := NewField(of.Path, of.Type, Nesting{})
		f.Words, f.Many, f.Origin, f.SQL = f.Words && !of.NoWords, of.Many, i, of.SQL
		switch {
		case of.NoValues:
			f.Exact = ""
		case f.Text:
			exact := &Field{Path: of.Path + ".keyword", Exact: of.Path + ".keyword", Origin: i, SQL: of.SQL}
			index.Fields[exact.Path], f.Exact = exact, exact.Path
		case of.Type == "flattened":
			index.Open = append(index.Open, f)
		}
		index.Fields[f.Path] = f
		for at := strings.LastIndexByte(of.Path, '.'); at > 0; at = strings.LastIndexByte(of.Path[:at], '.') {
			index.Objects[of.Path[:at]] = true
		}
	}
	return NewCatalog(index)
}
