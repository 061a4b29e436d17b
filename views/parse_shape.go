package views

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

var (
	rowsKeys    = []string{"where", "fields"}
	branchKeys  = []string{"from", "fields", "where"}
	schemasKeys = []string{"like", "field"}
)

// grouping reads group_by and rows. It reports false if the view is meant to have groups, but they are not known.
func (p *parser) grouping(def *Definition, keys map[string]*yaml.Node) bool {
	by, rows := yamlfile.Find(def.node, "group_by"), yamlfile.Find(def.node, "rows")
	switch {
	case by == nil && intended(def.node, "group_by", viewKeys):
		return false
	case by == nil && rows != nil:
		p.fail(keys["rows"], "rows selects the rows of groups, and this view has no group_by; where selects the rows of other views")
		return false
	case by == nil:
		return true
	}
	def.group = &groupDef{line: keys["group_by"].Line, keys: p.groupKeys(by)}
	if rows != nil && !yamlfile.IsNull(rows) {
		p.Pairs(rows, "rows", rowsKeys, func(key, value *yaml.Node) {
			if key.Value == "where" {
				def.group.where = p.expr(value, "where")
				return
			}
			def.group.fields = p.fieldList(value, 1)
		})
	}
	return len(def.group.keys) > 0
}

// groupInSearch returns the advice for a key that only a search can group by.
func groupInSearch(field string) string {
	return "Make the value a field of the view, and group in a search instead: GET /v1/views/VIEW/search?group_by=" + field + "&size=0"
}

// groupKeys reads group_by: a column, a list, or a mapping of names to columns and key forms. It returns nil after a
// problem.
func (p *parser) groupKeys(n *yaml.Node) []groupKeyDef {
	if n.Kind == yaml.ScalarNode && !yamlfile.IsText(n) || n.Kind != yaml.ScalarNode && len(n.Content) == 0 {
		p.fail(n, `group_by needs a key, such as [customer_id] or {day: "day(created_at)"}; for one total over a whole table, search a view without group_by with ?stats=FIELD&size=0`)
		return nil
	}
	if n.Kind == yaml.ScalarNode && strings.Contains(n.Value, ",") && !strings.Contains(n.Value, "(") {
		p.fail(n, "group_by must be a list or a mapping: write [%s]", n.Value)
		return nil
	}
	found := len(p.Problems)
	mapping := p.asMapping(n, "group_by")
	if p.splitForm(mapping, "group_by") {
		return nil
	}
	var keys []groupKeyDef
	p.Pairs(mapping, "group_by", nil, func(key, value *yaml.Node) {
		k := groupKeyDef{name: word{key.Value, key.Line}, term: word{key.Value, key.Line}}
		switch {
		case strings.Contains(key.Value, "("):
			p.fail(key, "group_by: a key form needs a name, as in {NAME: %s}", strconv.Quote(key.Value))
		case strings.Contains(key.Value, ".") && yamlfile.IsNull(value):
			p.fail(key, "group_by %q: groups over joined columns are not supported; a key is a column of the table in from. %s", key.Value, groupInSearch(key.Value))
		case key.Value == "" || strings.ContainsAny(key.Value, ".\x00"):
			p.fail(key, "%q cannot be the name of a key: it is empty or has a dot in it", key.Value)
		case value.Kind != yaml.ScalarNode:
			p.fail(value, `group_by %q must be empty (the column of that name), a column or a key form such as "day(created_at)"; `+
				"groups over expressions are not supported. %s", key.Value, groupInSearch(key.Value))
		case !yamlfile.IsNull(value):
			k.term = p.text(value, "a key of group_by")
		}
		keys = append(keys, k)
	})
	if len(p.Problems) > found {
		return nil
	}
	return keys
}

// union reads the branches of a union. It returns nil if one of them cannot be compiled.
func (p *parser) union(n *yaml.Node) []branchDef {
	switch {
	case n.Kind != yaml.MappingNode || len(n.Content) == 0:
		p.fail(n, "union must be a mapping of names to branches, such as {post: {from: posts, fields: [title]}}")
		return nil
	case len(n.Content)/2 > branchesMax:
		p.fail(n, "a union may have up to %d branches, and has %d", branchesMax, len(n.Content)/2)
		return nil
	}
	var branches []branchDef
	p.Pairs(n, "union", nil, func(key, value *yaml.Node) {
		if !diag.IsValidName(key.Value) {
			p.fail(key, "branch name %q is not a name: %s", key.Value, diag.NameRule)
		}
		branches = append(branches, branchDef{name: word{key.Value, key.Line}, def: p.branch(key, value)})
	})
	if slices.ContainsFunc(branches, func(b branchDef) bool { return b.def.from.text == "" || len(b.def.fields) == 0 }) {
		return nil
	}
	return branches
}

// branch reads one branch of a union.
func (p *parser) branch(name, n *yaml.Node) *Definition {
	def := &Definition{File: p.File, Line: name.Line}
	what := "branch " + strconv.Quote(name.Value)
	if yamlfile.Find(n, "group_by") != nil {
		p.fail(name, "%s has group_by: a union of groups is not supported; declare a view for each", what)
		return def
	}
	seen := p.Pairs(n, what, branchKeys, func(key, value *yaml.Node) { p.rootKey(def, key, value) })
	for _, key := range [][2]string{{"from", "table (from: TABLE)"}, {"fields", "fields"}} {
		if n.Kind == yaml.MappingNode && !seen[key[0]] && !intended(n, key[0], branchKeys) {
			p.fail(name, "%s has no %s", what, key[1])
		}
	}
	return def
}

// schemas reads the pattern of the tenants' schemas. It returns nil if the pattern is missing or invalid.
func (p *parser) schemas(n *yaml.Node) *schemasDef {
	if n.Kind != yaml.MappingNode {
		p.fail(n, `schemas must be a mapping, such as {like: "tenant_*", field: tenant}`)
		return nil
	}
	s := &schemasDef{}
	seen := p.Pairs(n, "schemas", schemasKeys, func(key, value *yaml.Node) {
		if key.Value == "like" {
			s.like = p.text(value, "like")
			return
		}
		s.field = p.text(value, "field")
	})
	switch {
	case !seen["like"] && !intended(n, "like", schemasKeys):
		p.fail(n, `schemas has no like: a pattern of their names, such as like: "tenant_*"`)
	case strings.Contains(s.like.text, "%"):
		p.Addf(s.like.line, "like %q: * stands for any text; write %q", s.like.text, strings.ReplaceAll(s.like.text, "%", "*"))
	case strings.ContainsAny(s.like.text, `."`):
		p.Addf(s.like.line, `like %q must be a pattern of schemas alone, without dots or quotation marks, such as "tenant_*"`, s.like.text)
	case strings.ContainsAny(s.field.text, ".\x00"):
		p.Addf(s.field.line, "%q cannot be the name of a field: it has a dot in it", s.field.text)
	case s.like.text != "":
		return s
	}
	return nil
}

// checkShape reports the keys that do not go with group_by, union or schemas. It returns false if the kind of the view
// is not clear.
func (p *parser) checkShape(def *Definition, keys map[string]*yaml.Node) bool {
	switch {
	case keys["group_by"] != nil && keys["union"] != nil:
		p.fail(keys["group_by"], "groups over a union are not supported. %s", groupInSearch("FIELD"))
	case keys["group_by"] != nil && keys["schemas"] != nil:
		p.fail(keys["group_by"], "groups over several schemas are not supported. %s", groupInSearch("FIELD"))
	case keys["union"] != nil && keys["schemas"] != nil:
		p.fail(keys["schemas"], "a union in several schemas is not supported; declare a view with schemas for each table")
	case keys["union"] != nil:
		p.checkUnion(def, keys)
		return len(def.union) > 0
	case keys["schemas"] != nil:
		return def.schemas != nil && p.checkTenants(def)
	default:
		return !intended(def.node, "union", viewKeys) && !intended(def.node, "schemas", viewKeys)
	}
	return false
}

// checkUnion reports and removes what only a branch can have.
func (p *parser) checkUnion(def *Definition, keys map[string]*yaml.Node) {
	misplaced := slices.DeleteFunc(slices.Clone(branchKeys), func(key string) bool { return keys[key] == nil })
	if len(misplaced) > 0 {
		p.fail(keys[misplaced[0]], "a view with union has no %s of its own; write that in each branch", strings.Join(misplaced, " or "))
	}
	if key := keys["version"]; key != nil {
		p.fail(key, "version is not supported in a view with union")
	}
	def.from, def.fields, def.where, def.versionField = word{}, nil, nil, word{}
}

// checkTenants reports whether a view can be repeated for each schema, and notes a problem if not.
func (p *parser) checkTenants(def *Definition) bool {
	if _, table, qualified := strings.Cut(def.from.text, "."); qualified {
		p.Addf(def.from.line, "from %q names one schema, but the view has schemas: write from: %s", def.from.text, table)
		return false
	}
	if field := def.schemas.field; fieldNamed(def.fields, field.text) != nil {
		p.Addf(field.line, "field %q is also declared in fields; schemas adds it, so remove it there or choose another name", field.text)
		return false
	}
	return true
}
