package viewgen

import (
	"slices"
	"strconv"
	"strings"
)

// pair is a condition of a join.
type pair struct{ child, parent term }

func (p pair) several() bool { return p.child.several || p.parent.several }

// partner picks a random column of o that a join can compare with the given column. It returns nil if no column fits.
func (g *generator) partner(o *object, of *column) *column {
	return pick(g, filter(o.table.columns, func(c *column) bool { return c.kind.domain == of.kind.domain }))
}

// pairs draws the conditions of a join. Often they have the key of one side, or its first column. With several, one of
// them may have a form with several values. pairs returns nil if it finds no columns that match.
func (g *generator) pairs(child, parent *object, several bool) (pairs []pair) {
	add := func(p pair) {
		if !slices.ContainsFunc(pairs, func(have pair) bool { return have.child.text == p.child.text }) {
			pairs = append(pairs, p)
		}
	}
	addColumns := func(c, p *column) {
		if c != nil && p != nil {
			add(pair{plain(child, c), plain(parent, p)})
		}
	}
	switch {
	case g.has(Forms) && g.chance(45):
		if p, ok := g.formPair(child, parent, several); ok {
			add(p)
		}
	case !child.table.large && g.chance(30):
		for _, c := range child.table.key[:g.between(1, len(child.table.key))] {
			addColumns(c, g.partner(parent, c))
		}
	case g.chance(50):
		for _, p := range parent.table.key[:g.between(1, len(parent.table.key))] {
			addColumns(g.partner(child, p), p)
		}
	}
	for tries := 0; tries < 20 && (len(pairs) == 0 || g.chance(10)); tries++ {
		c := pick(g, filter(child.table.columns, func(c *column) bool { return c.kind.domain != "" }))
		addColumns(c, g.partner(parent, c))
	}
	if len(pairs) > 1 {
		g.count("join: several pairs")
	}
	g.usePairs(child, parent, pairs)
	return pairs
}

func (g *generator) usePairs(child, parent *object, pairs []pair) {
	for _, p := range pairs {
		g.useTerm(child, p.child, "on the joined side")
		g.useTerm(parent, p.parent, "on the parent's side")
	}
}

func pairsOption(key string, pairs []pair) option {
	items := texts(pairs, func(p pair) string { return strconv.Quote(p.child.text) + ": " + strconv.Quote(p.parent.text) })
	return option{key: key, text: "{" + strings.Join(items, ", ") + "}"}
}

// matches returns the SQL of the conditions.
func matches(pairs []pair) string {
	return strings.Join(texts(pairs, func(p pair) string {
		switch {
		case p.child.several:
			return p.parent.sql + " = ANY (" + p.child.sql + ")"
		case p.parent.several:
			return p.child.sql + " = ANY (" + p.parent.sql + ")"
		}
		return p.child.sql + " = " + p.parent.sql
	}), " AND ")
}
