package views

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// IsName reports whether name can be the name of a view: it is used unchanged in index names, key prefixes and URLs.
func IsName(name string) bool { return diag.IsValidName(name) }

// Schemas returns the definitions of the tables that the view was compiled against, each once.
func (v *View) Schemas() []*row.Schema { return slices.Clone(v.schemas) }

// schemasOf returns the definitions of the objects' tables, each once.
func schemasOf(objects []*object) (schemas []*row.Schema) {
	seen := map[*row.Schema]bool{}
	for _, o := range objects {
		if !seen[o.schema] && o.group == nil { // the root of groups is no table
			seen[o.schema], schemas = true, append(schemas, o.schema)
		}
	}
	return schemas
}

// Fixed returns the same view under another name, for documents that are written once. They do not expire.
func (v *View) Fixed(name string) (*View, error) {
	if v.source == "" {
		return nil, fmt.Errorf("view %s has a definition that is too large to be stored", v.name)
	}
	return Fixed(name, v.source, v.Schemas())
}

// Fixed compiles the view that source declares against these definitions of tables, and returns it as View.Fixed does.
// source may be from View.Stored. A view with schemas gets the tenants that the tables have.
func Fixed(name, source string, schemas []*row.Schema) (*View, error) {
	return compileFixed(name, source, schemas, func(d *Definition) *Definition { return d })
}

// FixedIDs is Fixed for a stored source that this version refuses. The view has no fields, and serves only to read
// documents by id.
func FixedIDs(name, source string, schemas []*row.Schema) (*View, error) {
	return compileFixed(name, source, schemas, (*Definition).onlyIDs)
}

func compileFixed(name, source string, schemas []*row.Schema, part func(*Definition) *Definition) (*View, error) {
	if !IsName(name) {
		return nil, fmt.Errorf("%q is not a name: %s", name, diag.NameRule)
	}
	defs, err := ParseStored(name, source)
	if err != nil {
		return nil, err
	}
	if len(defs) != 1 {
		return nil, fmt.Errorf("the stored text of view %s declares %d views", name, len(defs))
	}
	def := *part(defs[0])
	def.Name, def.access, def.rules = name, nil, nil // end users cannot read such a view
	def.expanded = nil
	if def.cache != nil {
		cache := *def.cache
		cache.ttl = 0
		def.cache = &cache
	}
	list, err := Compile([]*Definition{&def}, schemas)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}
