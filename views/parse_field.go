package views

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

var (
	scalarKeys = []string{"column", "as", "hidden"}
	exprKeys   = []string{"cel", "as", "hidden"}
	joinKinds  = []string{"one", "many", "ancestors"}
	joinKeys   = slices.Concat(joinKinds, []string{
		"on", "through", "to", "parent", "fields", "key", "value", "order_by", "limit", "where", "when", "through_where", "as", "hidden",
	})
	aggregateOps  = []string{"count", "sum", "avg", "min", "max", "list"}
	aggregateKeys = slices.Concat(aggregateOps, []string{"value", "distinct", "as", "hidden"})
	fieldKeys     = slices.Concat(scalarKeys, exprKeys, aggregateKeys, joinKeys, mergeKeys)
)

// fieldList reads the fields below depth joins: a mapping, or its short form.
func (p *parser) fieldList(n *yaml.Node, depth int) []*fieldDef {
	switch {
	case n.Kind == yaml.ScalarNode && n.Value == "*":
		p.fail(n, "%s", noStar)
		return nil
	case n.Kind == yaml.ScalarNode:
		p.fail(n, "fields must be a list of columns, such as [id, name], or a mapping of names to fields")
		return nil
	case depth > yamlfile.MaxDepth:
		p.fail(n, "joins nest deeper than %d", yamlfile.MaxDepth)
		return nil
	case len(n.Content) == 0:
		p.fail(n, "fields is empty")
	}
	var list []*fieldDef
	p.Pairs(p.asMapping(n, "fields"), "fields", nil, func(key, value *yaml.Node) {
		switch p.fields++; {
		case p.fields == yamlfile.MaxMembers+1:
			p.fail(key, "more than %d fields", yamlfile.MaxMembers)
		case p.fields > yamlfile.MaxMembers:
		case key.Tag == "!!merge" && !yamlfile.IsNull(value):
			p.fail(key, "fields has <<; %s", noMerge)
		case key.Value == "" || strings.ContainsAny(key.Value, ".\x00"):
			p.fail(key, "%q cannot be the name of a field: it is empty or has a dot in it%s", key.Value, dottedHint(key.Value, value))
		default:
			list = append(list, p.field(word{key.Value, key.Line}, value, depth))
		}
	})
	if p.fields > yamlfile.MaxMembers {
		return nil
	}
	return list
}

// dottedHint returns the right form for "customer.name" in the place of a column, or "".
func dottedHint(name string, value *yaml.Node) string {
	if join, column, _ := strings.Cut(name, "."); join != "" && column != "" && yamlfile.IsNull(value) {
		return "; a column of another table belongs in the fields of a join"
	}
	return ""
}

// asMapping returns a mapping, or the one that a list is short for.
func (p *parser) asMapping(n *yaml.Node, what string) *yaml.Node {
	if n.Kind == yaml.MappingNode {
		return n
	}
	mapping, others := yamlfile.Expand(n)
	for _, item := range others {
		p.fail(item, "an item of %s must be a column, or a name with its definition, such as {placed: {column: created_at}}", what)
	}
	return mapping
}

// field reads one member of fields. The keys show its kind. If it cannot be compiled, the result is a broken field.
func (p *parser) field(name word, n *yaml.Node, depth int) *fieldDef {
	f := &fieldDef{name: name, column: name}
	if yamlfile.IsNull(n) {
		return f
	}
	if n.Kind != yaml.MappingNode {
		p.notAMapping(name, n)
		return brokenField(name)
	}
	has := func(key string) bool { return yamlfile.Find(n, key) != nil }
	what := "field " + strconv.Quote(name.text)
	var ok bool
	switch {
	case has("merge"):
		f.kind, f.merge = mergeField, p.merge(what, n, f)
		ok = f.merge != nil
	case slices.ContainsFunc(joinKinds, has):
		f.kind, f.join = joinField, p.join(what, n, depth)
		f.as, f.hidden, ok = f.join.as, f.join.hidden, f.join.table.text != ""
	case has("cel"):
		ok = p.exprField(what, n, f)
	case slices.ContainsFunc(aggregateOps, has) || isValuePath(n):
		ok = p.aggregateField(what, n, f)
	default:
		ok = p.columnField(what, n, f)
	}
	if !ok {
		return brokenField(name)
	}
	return f
}

// isValuePath reports whether a field has value, and is not a join that lacks its one or many.
func isValuePath(n *yaml.Node) bool {
	has := func(key string) bool { return yamlfile.Find(n, key) != nil }
	return has("value") && !slices.ContainsFunc(joinKeys, func(key string) bool { return has(key) && !slices.Contains(aggregateKeys, key) })
}

// notAMapping reports a field whose value is a word or a list.
func (p *parser) notAMapping(name word, n *yaml.Node) {
	if hint := sqlHint(n.Value); hint != "" {
		p.fail(n, "field %q cannot be SQL: %s", name.text, hint)
		return
	}
	p.fail(n, "field %q must be empty (the column of that name) or a mapping, such as {column: %s}", name.text, cmp.Or(n.Value, name.text))
}

// commonKey reads as or hidden, and reports whether the key is one of them.
func (p *parser) commonKey(f *fieldDef, key, value *yaml.Node) bool {
	switch key.Value {
	case "as":
		f.as = p.text(value, "as").text
	case "hidden":
		f.hidden = p.boolean(value, "hidden")
	default:
		return false
	}
	return true
}

// exprField reads a computed field, and reports whether it can be compiled.
func (p *parser) exprField(what string, n *yaml.Node, f *fieldDef) bool {
	f.kind = exprField
	p.Pairs(n, what, exprKeys, func(key, value *yaml.Node) {
		if !p.commonKey(f, key, value) {
			f.expr = p.expr(value, "cel")
		}
	})
	return f.expr != nil
}

// aggregateField reads an aggregate, and reports whether it can be compiled.
func (p *parser) aggregateField(what string, n *yaml.Node, f *fieldDef) bool {
	f.kind = aggregateField
	ok := true
	p.Pairs(n, what, aggregateKeys, func(key, value *yaml.Node) {
		switch {
		case p.commonKey(f, key, value):
		case key.Value == "distinct":
			f.distinct = p.boolean(value, "distinct")
		case f.op.text != "":
			p.fail(key, "%s is both %s and %s", what, f.op.text, key.Value)
			ok = false
		default:
			f.op, f.of = word{key.Value, key.Line}, p.text(value, key.Value)
		}
	})
	if f.distinct && f.op.text != "count" && f.op.text != "list" {
		p.Addf(f.op.line, "%s: %s of distinct values is not supported; only count and list take distinct: true", what, f.op.text)
		return false
	}
	return ok && f.of.text != ""
}

// columnField reads a field that has no key of another kind. It reports whether the field is clearly a column.
func (p *parser) columnField(what string, n *yaml.Node, f *fieldDef) bool {
	unknown := len(unknownKeys(n, fieldKeys)) > 0
	var stray *yaml.Node
	p.Pairs(n, what, fieldKeys, func(key, value *yaml.Node) {
		switch {
		case p.commonKey(f, key, value):
		case key.Value == "column":
			f.column = p.text(value, "column")
		case stray == nil:
			stray = key
		}
	})
	if stray != nil && !unknown { // an unknown key is probably the misspelled kind
		p.strayKey(what, stray)
	}
	return stray == nil && !unknown && f.column.text != ""
}

// strayKey reports a key of a join, a merge or an aggregate in a field that is none of them.
func (p *parser) strayKey(what string, key *yaml.Node) {
	switch {
	case key.Value == "distinct":
		p.fail(key, "%s has distinct, but no count or list; %s", what, distinctForms)
	case slices.Contains(joinKeys, key.Value):
		p.fail(key, "%s has %s, but neither one nor many", what, key.Value)
	default:
		p.fail(key, "%s has %s, but no merge", what, key.Value)
	}
}
