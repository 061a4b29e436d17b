package sensitive

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/store/privacy"
)

// privacyWarnings returns the tenants that lack the personal columns of the others.
func (f family) privacyWarnings(c *config.Privacy, reviewed Columns, versions privacy.Versions) (warnings []Warning) {
	if len(f.tables) < 2 {
		return nil
	}
	rules := PrivacyRules(c)
	examined := map[string]bool{} // columns
	for _, kind := range slices.Sorted(maps.Keys(c.Subjects)) {
		for _, name := range slices.Sorted(maps.Keys(c.Subjects[kind])) {
			listed := family{tables: f.where(func(s *row.Schema) bool { return tablename.Match(name, s.Namespace, s.Name) })}
			if len(listed.tables) == 0 {
				continue
			}
			t := c.Subjects[kind][name]
			for _, column := range t.Columns {
				ending := orReviewed(entryOf(f.schema, f.name, column))
				one := privacy.Rules{kind: {name: {Columns: []string{column}}}}
				lacking := listed.where(func(s *row.Schema) bool { return len(one.Columns(s, versions)) == 0 && !reviewed.Has(s, column) })
				if len(lacking) > 0 && len(lacking) < len(listed.tables) {
					warnings = append(warnings, Warning{"privacy", describe(lacking, column) + " does not exist, although it is personal in " + name,
						"if the column has another name there, add that to privacy.subjects." + kind + " and restart the daemon" + ending})
				}
				if examined[column] {
					continue
				}
				examined[column] = true
				open := f.where(func(s *row.Schema) bool {
					return s.Column(column) >= 0 && !slices.Contains(rules.Columns(s, versions), column) && !reviewed.Has(s, column)
				})
				if len(open) > 0 {
					warnings = append(warnings, Warning{"privacy",
						describe(open, column) + " is stored in clear text and cannot be erased, although it is personal in " + name, f.usePattern(kind, t) + ending})
				}
			}
		}
	}
	return warnings
}

// usePattern returns the advice to list all tenants with one entry like t.
func (f family) usePattern(kind string, t config.Personal) string {
	var columns []string
	for _, column := range t.Columns {
		columns = append(columns, yamlText(column))
	}
	entry := "id: " + yamlText(t.ID) + ", columns: [" + strings.Join(columns, ", ") + "]"
	if t.Prefix != "" {
		entry += ", prefix: " + yamlText(t.Prefix)
	}
	if t.Shared {
		entry += ", shared: true"
	}
	return fmt.Sprintf("in privacy.subjects.%s, replace the entries of this table by %s: {%s} and restart the daemon", kind, yamlText(f.schema+"."+f.name), entry)
}

// PrivacyRules returns the personal columns of a privacy section.
func PrivacyRules(c *config.Privacy) privacy.Rules {
	rules := privacy.Rules{}
	for kind, tables := range c.Subjects {
		rules[kind] = map[string]privacy.Table{}
		for name, t := range tables {
			// Without a pattern, shared only ends a warning. It must not change the name of the rules.
			shared := t.Shared && tablename.HasSchemaPattern(name)
			rules[kind][name] = privacy.Table{ID: t.ID, Prefix: t.Prefix, Columns: t.Columns, Shared: shared}
		}
	}
	return rules
}
