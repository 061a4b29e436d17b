package privacy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// PerTenant reports whether each schema has its own subjects of a kind. Their Subject.Kind is "schema.kind".
func (r Rules) PerTenant(kind string) bool {
	for name, t := range r[kind] {
		if !t.Shared && tablename.HasSchemaPattern(name) {
			return true
		}
	}
	return false
}

// kindIn returns Subject.Kind for the rows of a schema.
func (r Rules) kindIn(kind, schema string) string {
	if r.PerTenant(kind) {
		return schema + "." + kind
	}
	return kind
}

// splitKind returns the parts of a tenant's Subject.Kind. The schema need not exist any more.
func (r Rules) splitKind(text string) (schema, kind string, ok bool) {
	for _, kind := range slices.Sorted(maps.Keys(r)) {
		schema, ok := strings.CutSuffix(text, "."+kind)
		for name := range r[kind] {
			pattern, _, _ := strings.Cut(name, ".")
			if ok && !tablename.IsSchemaPattern(schema) && tablename.MatchSchema(pattern, schema) {
				return schema, kind, true
			}
		}
	}
	return "", "", false
}

// Current returns an error if the rules encrypt nothing for a subject's kind, although earlier rules may have.
func (r Rules) Current(who Subject) error {
	if r.PerTenant(who.Kind) {
		return fmt.Errorf("%w %q: each tenant has its own; write SCHEMA.%s", ErrUnknownKind, who.Kind, who.Kind)
	}
	if _, kind, ok := r.splitKind(who.Kind); ok && !r.has(who.Kind) && !r.PerTenant(kind) {
		return fmt.Errorf("%w %q: all schemas have the same subjects; write %s", ErrUnknownKind, who.Kind, kind)
	}
	return nil
}

// Captured returns an error if a subject names a tenant whose schema has never had one of the tables.
func (r Rules) Captured(who Subject, tables []*row.Schema, versions Versions) error {
	schema, _, ofTenant := r.splitKind(who.Kind)
	if !ofTenant || r.has(who.Kind) {
		return nil
	}
	known := map[string]bool{}
	for _, t := range tables {
		for _, s := range versions.Versions(t.OID) {
			known[s.Namespace] = true
		}
	}
	if known[schema] {
		return nil
	}
	return fmt.Errorf("%w %q: no table of the schema %q was ever captured%s", ErrUnknownKind, who.Kind, schema,
		diag.Suggestion(schema, slices.Sorted(maps.Keys(known))))
}

// OtherNames returns the subjects under which values of a tenant's subject may have been encrypted earlier: the one that
// all tenants shared before there was a pattern, and those of other names of its schema. For a shared subject, it
// returns those of the single tenants.
func (r Rules) OtherNames(who Subject, tables []*row.Schema, versions Versions) (others []Subject) {
	kinds := map[string]bool{}
	schema, kind, ofTenant := r.splitKind(who.Kind)
	if !ofTenant {
		if kind = who.Kind; r.PerTenant(kind) {
			return nil
		}
	}
	for _, t := range tables {
		if ofTenant && t.Namespace != schema {
			continue
		}
		for _, s := range versions.Versions(t.OID) {
			if e, ok := r.of(kind, s, versions); ok {
				kinds[e.schema+"."+kind] = true
			}
		}
	}
	kinds[kind] = true
	delete(kinds, who.Kind)
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		others = append(others, Subject{kind, who.ID})
	}
	return others
}

// patternMisfits is Misfits for one pattern. Single tenants may lack a column, because they are migrated one by one.
func (r Rules) patternMisfits(kind, pattern string, tables []appliedEntry, versions Versions) []Misfit {
	if len(tables) == 0 {
		return []Misfit{{kind, pattern, "", fmt.Sprintf("no captured table matches %s; a * stands for any text only in the schema", pattern)}}
	}
	var names []string
	for _, c := range tables[0].table.Columns {
		names = append(names, c.Name)
	}
	found := unsealable(kind, pattern, tables, versions)
	for i, column := range r[kind][pattern].Columns {
		if !slices.ContainsFunc(tables, func(t appliedEntry) bool { return place(t.table, t.Columns[i], versions) >= 0 }) {
			found = append(found, Misfit{kind, pattern, "columns", fmt.Sprintf("%s has no column %s%s", pattern, column, diag.Suggestion(column, names))})
		}
	}
	return found
}

// Unsealable returns why the rows of new tables could not be encrypted.
// It follows the renames that versions knows.
func (r Rules) Unsealable(tables []*row.Schema, versions Versions) (found []Misfit) {
	for _, kind := range slices.Sorted(maps.Keys(r)) {
		for _, name := range slices.Sorted(maps.Keys(r[kind])) {
			found = append(found, unsealable(kind, name, r.appliedTo(kind, name, tables, versions), versions)...)
		}
	}
	return found
}

// unsealable returns the misfits of the first table that has personal columns in its key, or without an id.
func unsealable(kind, name string, tables []appliedEntry, versions Versions) []Misfit {
	for _, t := range tables {
		s := t.table
		t.Columns = slices.DeleteFunc(slices.Clone(t.Columns), func(column string) bool { return place(s, column, versions) < 0 })
		if found := t.misfits(kind, name, s, versions); len(t.Columns) > 0 && len(found) > 0 {
			return found
		}
	}
	return nil
}
