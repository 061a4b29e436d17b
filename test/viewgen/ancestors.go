package viewgen

import (
	"fmt"
	"slices"
	"strings"
)

// connectAncestors makes a join one of ancestors. It reports false if the tables lack the columns for that. Columns
// have few values, so the trees often have cycles.
func (g *generator) connectAncestors(j *join, parent *object) bool {
	t := j.target.table
	var on []pair
	var above []*column
	for i, key := range t.key {
		start := g.partner(parent, key)
		next := pick(g, filter(t.columns, func(c *column) bool {
			return c.kind.domain == key.kind.domain && !slices.Contains(above, c) && (!t.isKey(c) || i > 0 && c == key)
		}))
		if start == nil || next == nil {
			return false
		}
		on, above = append(on, pair{plain(j.target, key), plain(parent, start)}), append(above, next)
	}
	if g.has(Forms) && len(on) == 1 && g.chance(30) {
		formed := filter(g.terms(parent, false), func(f term) bool { return len(f.forms) > 0 && f.kind.domain == t.key[0].kind.domain })
		if len(formed) > 0 {
			on[0].parent = pick(g, formed)
		}
	}
	for _, c := range above {
		t.used = append(t.used, g.use(t, c), c) // changes move subtrees more often
	}
	j.many, j.on, j.above = true, on, above
	g.usePairs(j.target, parent, on)
	return true
}

// ancestors returns a query for the rows from the one that on finds up to the top. Its column level counts them.
func (j *join) ancestors() string {
	t, alias := j.target.table, j.target.alias
	var links []string
	for i, key := range t.key {
		links = append(links, key.kind.comparable(j.of(key))+" = "+key.kind.comparable("below."+j.above[i].name))
	}
	identity := "ROW(" + strings.Join(texts(t.key, j.of), ", ") + ")::text"
	return fmt.Sprintf(`(WITH RECURSIVE below AS (SELECT %[1]s.*, 1 AS level, ARRAY[%[2]s] AS seen FROM %[3]s %[1]s WHERE %[4]s `+
		`UNION ALL SELECT %[1]s.*, level + 1, seen || %[2]s FROM below JOIN %[3]s %[1]s ON %[5]s WHERE %[2]s <> ALL (seen)) SELECT * FROM below)`,
		alias, identity, t.reference(), matches(j.on), strings.Join(links, " AND "))
}
