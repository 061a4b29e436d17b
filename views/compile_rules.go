package views

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// rules checks the access section against the fields of the document.
func (c *compiler) rules() {
	c.preparedSearch()
	if c.def.rules == nil {
		return
	}
	for _, r := range c.def.rules.list {
		for _, path := range r.compared {
			c.ruleRow(r, path)
		}
		for _, path := range r.fields {
			c.ruleField(r, path)
		}
	}
	rules := c.def.Rules()
	c.ruleOrder(rules)
	c.ruleLists(rules)
	c.ruleLookups(rules)
}

// CheckRulesOf returns the problems that the rules of another definition have with the fields of this view. It skips
// the fields that the view lacks; Drift reports those.
func (v *View) CheckRulesOf(other *Definition) error {
	if other.rules == nil {
		return nil
	}
	def := *v.def
	def.File = other.File
	c := &compiler{def: &def, made: new(*v), problems: &diag.List{}}
	c.made.warnings = nil // v is immutable
	for _, r := range other.rules.list {
		for _, path := range r.compared {
			if fieldAt(v.fields, path.text) != nil {
				c.ruleRow(r, path)
			}
		}
	}
	return diag.Err[Problems](*c.problems)
}

// ruleField returns the field of the document that a rule names. After a problem it returns nil.
func (c *compiler) ruleField(r *ruleDef, path word) *Field {
	if f := fieldAt(c.made.fields, path.text); f != nil {
		return f
	}
	fix := suggestion(path.text, pathsOf(c.made.fields))
	if declares(c.def.fields, path.text) {
		fix = "; remove hidden from it: the fields of a rule can hide it from end users"
	} else if path.text == "all" && fix == "" {
		fix = "; to grant every field, write fields: all without brackets"
	} else if parent, ok := strings.CutSuffix(path.text, ".*"); ok {
		fix = fmt.Sprintf("; write %s, which includes everything below it", parent)
	} else if parent, ok := strings.CutSuffix(path.text, ".keyword"); ok && isLeaf(fieldAt(c.made.fields, parent)) {
		fix = fmt.Sprintf("; write %s, which includes its exact form", parent)
	} else if above, _, nested := cutPath(path.text); nested && isLeaf(fieldAt(c.made.fields, above)) {
		fix = fmt.Sprintf("; a rule cannot name a part of %q, so give that part its own field with cel", above)
	} else if fix == "" {
		fix = "; add it to the fields of the view"
	}
	c.failf(path.line, "rule %s: documents have no field %q%s", quoteName(r.name.text), path.text, fix)
	return nil
}

func isLeaf(f *Field) bool { return f != nil && len(f.Children) == 0 }

// pathsOf lists the paths of fields and of those in their objects.
func pathsOf(fields []Field) (paths []string) {
	for _, f := range fields {
		paths = append(append(paths, f.Path), pathsOf(f.Children)...)
	}
	return paths
}

// ruleRow checks a field that a rule compares.
func (c *compiler) ruleRow(r *ruleDef, path word) {
	f := c.ruleField(r, path)
	if f == nil {
		return
	}
	name := quoteName(r.name.text)
	switch {
	case len(f.Children) > 0:
		c.failf(path.line, "rule %s: field %q is %s; name one of its fields, such as %s", name, path.text, shapeText(f), f.Children[0].Path)
	case c.made.RuleType(path.text) == nil:
		c.failf(path.line, "rule %s: field %q is %s, and rules compare only texts, enums, integers, booleans and UUIDs; compute such a field with cel",
			name, path.text, shapeText(f))
	case c.def.searched():
		if option := c.made.inexactOption(path.text); option != "" {
			c.failf(path.line, "rule %s: a search cannot compare field %q exactly, because of %s; remove that, or add a second field for the rule",
				name, path.text, option)
		}
	}
	if t := c.made.RuleType(path.text); t != nil {
		c.ruleEquality(name, path, t)
	}
}

// ruleEquality reports a condition that would grant different documents than the same comparison selects in SQL.
func (c *compiler) ruleEquality(rule string, path word, t *row.Type) {
	if _, err := sqlvalue.EqualityOf(t); err != nil && t.Class == row.String {
		c.failf(path.line, "rule %s: field %q cannot be compared as in SQL: %v; compute a text for the rule with cel", rule, path.text, err)
	}
	// The equality of another branch would grant documents that SQL does not find.
	if equality := RuleEquality(t); equality != sqlvalue.Same {
		for _, b := range c.made.branches {
			if own := b.view.RuleType(path.text); own != nil && RuleEquality(own) != equality {
				c.failf(path.line, "rule %s: field %q is compared in another way in branch %s; give it one type and collation in all branches", rule, path.text, b.name)
				break
			}
		}
	}
}

var (
	// objectTypes are the search types of the objects above a field that a rule compares.
	objectTypes = []string{"", "object"}
	// neutralOptions are the keys of a mapping that do not change what a filter finds.
	neutralOptions = []string{"type", "properties", "dynamic", "store", "meta", "eager_global_ordinals", "similarity", "norms"}
)

// exactTypes returns the search types in which a filter finds exactly the equal values of a type. A number type would
// find the text "042" for 42, and a narrow one would omit large values.
func exactTypes(t *row.Type) []string {
	types := []string{"", "string", "keyword"}
	switch {
	case t.Class == row.Bool:
		return append(types, "boolean")
	case t.Class != row.Int:
		return types
	case t.Name == "smallint":
		return append(types, "long", "integer", "short")
	case t.Name == "integer":
		return append(types, "long", "integer")
	}
	return append(types, "long")
}

// inexactOption returns the option with which a search filter on a field could find other documents than a comparison
// of their JSON. It returns "" if the field and the objects above it have no such option. The field has a RuleType.
func (v *View) inexactOption(path string) string {
	var mappings map[string]any
	if v.search != nil {
		mappings = v.search.Mappings
	}
	names := strings.Split(path, ".")
	for i := range names {
		at, allowed := strings.Join(names[:i+1], "."), objectTypes
		if at == path {
			allowed = exactTypes(v.RuleType(path))
		}
		if as := fieldAt(v.fields, at).As; !slices.Contains(allowed, as) {
			return fmt.Sprintf("as: %s of %q", as, at)
		}
		for _, mapping := range mappingsAt(mappings, at) {
			if as, _ := mapping["type"].(string); !slices.Contains(allowed, as) {
				return fmt.Sprintf("type: %s in the mapping of %q", as, at)
			}
			for _, key := range slices.Sorted(maps.Keys(mapping)) {
				if !slices.Contains(neutralOptions, key) {
					return fmt.Sprintf("%s in the mapping of %q", key, at)
				}
			}
		}
	}
	return ""
}

// mappingsAt returns the entries of search.mappings for a path. Their names may be paths, too.
func mappingsAt(properties map[string]any, path string) (found []map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		entry, _ := properties[name].(map[string]any)
		if name == path {
			found = append(found, entry)
		} else if rest, below := strings.CutPrefix(path, name+"."); below {
			inner, _ := entry["properties"].(map[string]any)
			found = append(found, mappingsAt(inner, rest)...)
		}
	}
	return found
}
