package views

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// join reads a one, many or ancestors join. The result has no table if it cannot be compiled.
func (p *parser) join(what string, n *yaml.Node, depth int) *joinDef {
	j := &joinDef{}
	kind := ""
	keys := map[string]*yaml.Node{}
	p.Pairs(n, what, joinKeys, func(key, value *yaml.Node) {
		keys[key.Value] = key
		switch {
		case !slices.Contains(joinKinds, key.Value):
			p.joinKey(j, key, value, depth)
		case kind != "":
			p.fail(key, "%s is both %s and %s", what, kind, key.Value)
		default:
			kind = key.Value
			j.many, j.ancestors, j.table = kind != "one", kind == "ancestors", p.table(value, kind)
		}
	})
	found := len(p.Problems)
	if j.ancestors {
		p.checkAncestors(what, n, j, keys)
	} else {
		p.checkLink(what, n, j, keys)
	}
	usable := len(p.Problems) == found && len(j.on) > 0 && (j.through.text != "") == (len(j.to) > 0) && j.ancestors == (len(j.parent) > 0)
	p.checkJoin(what, n, j, keys)
	if !usable || j.throughWhere != nil && j.through.text == "" {
		j.table = word{}
	}
	return j
}

// joinKey reads one option of a join.
func (p *parser) joinKey(j *joinDef, key, value *yaml.Node, depth int) {
	switch key.Value {
	case "on":
		j.on = p.columnPairs(value, "on")
	case "through":
		j.through = p.table(value, "through")
	case "to":
		j.to = p.columnPairs(value, "to")
	case "parent":
		j.parent = p.words(value, "parent")
	case "fields":
		j.fields = p.fieldList(value, depth+1)
	case "value":
		j.value = p.text(value, "value")
	case "key":
		j.key = p.text(value, "key")
	case "as":
		j.as = p.text(value, "as").text
	case "order_by":
		j.orderBy = p.orderBy(value)
	case "limit":
		j.limit = p.limit(value)
	case "where":
		j.where = p.expr(value, "where")
	case "when":
		j.when = p.expr(value, "when")
	case "through_where":
		j.throughWhere = p.expr(value, "through_where")
	case "hidden":
		j.hidden = p.boolean(value, "hidden")
	}
}

// checkJoin reports keys of any join that are missing or do not go together.
func (p *parser) checkJoin(what string, n *yaml.Node, j *joinDef, keys map[string]*yaml.Node) {
	lacks := func(key string) bool { return keys[key] == nil && !intended(n, key, joinKeys) }
	if lacks("on") {
		p.fail(n, "%s has no on: the columns of %s, each with the column that it equals in the table it is joined to", what, j.table.text)
	}
	if keys["as"] != nil && (j.as != "nested" || !j.many || keys["value"] != nil) {
		p.fail(keys["as"], "%s: a join takes only as: nested, and only if it is a list with fields", what)
	}
	if keys["key"] != nil {
		p.keyedJoin(what, keys["key"], j)
	} else if keys["fields"] != nil && keys["value"] != nil {
		p.fail(n, "%s has both fields and value", what)
	}
	if lacks("fields") && lacks("value") && keys["key"] == nil && !j.hidden && !intended(n, "hidden", joinKeys) {
		p.fail(n, "%s has neither fields nor value; add one of them, or add hidden: true, also inside a hidden join", what)
	}
	if keys["limit"] != nil && !j.many {
		p.fail(n, "%s has a limit, but is a one join", what)
	}
}

// checkLink reports keys of a one or many join that do not fit its link table, or the lack of one.
func (p *parser) checkLink(what string, n *yaml.Node, j *joinDef, keys map[string]*yaml.Node) {
	has := func(key string) bool { return keys[key] != nil || intended(n, key, joinKeys) }
	switch {
	case keys["through"] != nil && !has("to"), keys["to"] != nil && !has("through"):
		p.fail(n, "%s needs both through (the link table) and to (columns of %s and of the link table), or neither", what, j.table.text)
	case keys["through_where"] != nil && !has("through"):
		p.fail(keys["through_where"], "%s has through_where, but no link table (through); where filters the rows of %s", what, j.table.text)
	}
	if key := keys["parent"]; key != nil {
		p.fail(key, "%s has parent, which only ancestors take: write ancestors: %s", what, j.table.text)
	}
}

// checkAncestors reports keys of an ancestors join that are missing, or belong to other joins.
func (p *parser) checkAncestors(what string, n *yaml.Node, j *joinDef, keys map[string]*yaml.Node) {
	if keys["parent"] == nil && !intended(n, "parent", joinKeys) {
		p.fail(n, "%s has no parent: the column of %s that refers to the row above, such as parent: parent_id", what, j.table.text)
	}
	for _, name := range []string{"order_by", "limit"} {
		if key := keys[name]; key != nil {
			p.fail(key, "%s cannot have %s: ancestors are always the whole path, from the top down", what, name)
		}
	}
	for _, name := range []string{"through", "to", "through_where"} {
		if key := keys[name]; key != nil {
			p.fail(key, "%s cannot have %s: join the link table with many, and put the ancestors into its fields", what, name)
			return
		}
	}
}

// columnPairs reads the mapping of on or to. It returns nil after a problem.
func (p *parser) columnPairs(n *yaml.Node, what string) []pairDef {
	switch {
	case n.Kind == yaml.ScalarNode && sqlInequality.MatchString(n.Value):
		p.fail(n, "%s: %s", what, noInequality)
		return nil
	case n.Kind != yaml.MappingNode || len(n.Content) == 0:
		p.fail(n, "%s must be a mapping of columns, such as {order_id: id}", what)
		return nil
	case p.splitForm(n, what):
		return nil
	}
	found := len(p.Problems)
	var list []pairDef
	p.Pairs(n, what, nil, func(key, value *yaml.Node) {
		if value.Kind != yaml.ScalarNode {
			p.fail(value, "%s: %s needs one column or key form; %s", what, key.Value, noInequality)
			return
		}
		list = append(list, pairDef{joined: word{key.Value, key.Line}, from: p.text(value, what)})
	})
	if len(p.Problems) > found {
		return nil
	}
	return list
}

// splitForm reports a key form without quotation marks, which YAML has split at a comma.
func (p *parser) splitForm(mapping *yaml.Node, what string) bool {
	open := false
	for _, n := range mapping.Content {
		switch {
		case n.Kind != yaml.ScalarNode || n.Style != 0 || yamlfile.IsNull(n):
		case strings.Count(n.Value, "(") > strings.Count(n.Value, ")"):
			open = true
		case open && strings.HasSuffix(n.Value, ")"):
			p.fail(n, `%s: put a key form with a comma in quotation marks, as in "day(created_at, Europe/Berlin)"`, what)
			return true
		}
	}
	return false
}

// orderBy reads one column or a list of columns, each with "-" before it for descending order.
func (p *parser) orderBy(n *yaml.Node) []orderDef {
	var list []orderDef
	for _, w := range p.words(n, "order_by") {
		name, descending := strings.CutPrefix(w.text, "-")
		list = append(list, orderDef{word{name, w.line}, descending})
	}
	return list
}

// limit reads a positive number.
func (p *parser) limit(n *yaml.Node) int {
	limit, err := strconv.Atoi(n.Value)
	if n.Kind != yaml.ScalarNode || err != nil || limit < 1 {
		p.fail(n, "limit must be a number of at least 1")
		return 0
	}
	return limit
}
