package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/tablename"
)

// subjectTable is one entry of privacy.subjects.
type subjectTable struct {
	Personal
	kind, name string
}

func (t subjectTable) path() string { return "privacy.subjects." + t.kind + "." + t.name }

// conflicts reports whether two entries cannot apply to the same table.
func (t subjectTable) conflicts(other subjectTable) bool {
	return t.kind == other.kind || slices.Contains(other.Columns, t.ID) ||
		slices.ContainsFunc(t.Columns, func(c string) bool { return c == other.ID || slices.Contains(other.Columns, c) })
}

// sharesUnasked reports whether two entries give the same table of two schemas the same subjects without saying so.
// The schema of folds is no tenant.
func (t subjectTable) sharesUnasked(other subjectTable) bool {
	_, table, _ := strings.Cut(t.name, ".")
	isFold := t.name == "folds."+table || other.name == "folds."+table
	return t.kind == other.kind && strings.HasSuffix(other.name, "."+table) && !isFold && (!t.Shared || !other.Shared)
}

// validateTenantSubjects checks that patterns leave no doubt about the subject of a value.
func (p *parser) validateTenantSubjects(c *Privacy) {
	var all []subjectTable
	tenants := map[string][]string{} // by kind, the patterns of the schemas that have their own subjects
	for _, kind := range slices.Sorted(maps.Keys(c.Subjects)) {
		for _, name := range slices.Sorted(maps.Keys(c.Subjects[kind])) {
			t := subjectTable{c.Subjects[kind][name], kind, name}
			all = append(all, t)
			if schema, _, _ := strings.Cut(name, "."); tablename.IsSchemaPattern(schema) && !t.Shared {
				tenants[kind] = append(tenants[kind], schema)
			}
		}
	}
	for i, t := range all {
		schema, _, _ := strings.Cut(t.name, ".")
		matches := func(pattern string) bool { return tablename.MatchSchema(pattern, schema) }
		if patterns := tenants[t.kind]; len(patterns) > 0 && (t.Shared || !slices.ContainsFunc(patterns, matches)) {
			p.add(p.line(t.path()), "%s: each schema like %s has its own subjects, so their erasure would not reach this table; "+
				"list it under another kind, or add shared: true to the patterns if an id means the same %s everywhere", t.path(), patterns[0], t.kind)
		}
		if !tablename.IsSchemaPattern(schema) {
			if k := slices.IndexFunc(all[:i], t.sharesUnasked); k >= 0 && len(tenants[t.kind]) == 0 {
				p.add(p.line(t.path()), "%s: erasing a %s would erase the same id in %s, too; write one entry with a pattern for the schemas, "+
					"or add shared: true to both if an id means the same %[2]s everywhere", t.path(), t.kind, all[k].name)
			}
			continue
		}
		for k, other := range all {
			if (k < i || !tablename.HasSchemaPattern(other.name)) && tablename.Overlap(t.name, other.name) && t.conflicts(other) {
				p.add(p.line(t.path()), "%s: it overlaps with %s; list a table once for each kind, and a personal column in one entry only", t.path(), other.path())
			}
		}
	}
}
