package viewgen

import (
	"fmt"
	"strconv"
)

// merge is a field that merges a column of a join's rows.
type merge struct {
	join   *join
	column *column
	rule   []option
	// before and after surround the join's rows in the query.
	before, after string
}

// mergeField sometimes adds a merge over a join to an object.
func (g *generator) mergeField(o *object, j *join) {
	if j.many && g.chance(15) {
		if m := g.merge(j); m != nil {
			g.add(o, m)
		}
	}
}

// merge draws a merge. It returns nil if the table lacks a column that the drawn rule needs.
func (g *generator) merge(j *join) *merge {
	t := j.target.table
	m := &merge{join: j, column: g.column(t, plainlyEqual)}
	by := pick(g, []string{"last_writer", "preference", "counter", "set", "cel"})
	m.rule = []option{{key: "by", text: by}}
	at, source := g.column(t, oneOf(intKind, timeKind)), g.column(t, oneOf(wordKind))
	greatest := func(c *column) string { return c.kind.comparable(j.of(c)) + " DESC NULLS LAST" }
	greatestText := func(c *column) string { return j.of(c) + `::text COLLATE "C" DESC NULLS LAST` }
	switch {
	case by == "last_writer":
		order := greatest(at)
		m.with("at", at.name)
		if source != nil {
			order += ", " + greatest(source)
			m.with("source", source.name)
		}
		m.before = "SELECT " + j.of(m.column)
		m.after = fmt.Sprintf("WHERE %s IS NOT NULL ORDER BY %s, %s LIMIT 1", j.of(at), order, greatestText(m.column))
	case by == "preference" && source != nil:
		m.with("source", source.name).with("prefer", "[b, a]").with("at", at.name)
		m.before = "SELECT " + j.of(m.column)
		m.after = fmt.Sprintf("WHERE %s IS NOT NULL ORDER BY array_position('{b,a}', %s), %s, %s, %s LIMIT 1",
			j.of(m.column), j.of(source), greatest(at), greatest(source), greatestText(m.column))
	case by == "counter":
		if m.column, source = g.column(t, oneOf(smallKind)), m.column; m.column == nil {
			return nil
		}
		m.with("source", source.name)
		m.before = "SELECT coalesce(sum(highest), 0) FROM (SELECT max(" + j.of(m.column) + ") AS highest"
		m.after = "GROUP BY " + j.of(source) + ") sources"
	case by == "set":
		kept := j.of(m.column) + " IS NOT NULL"
		if removed := g.column(t, oneOf(boolKind)); removed != nil {
			kept += " AND " + j.of(removed) + " IS NOT TRUE"
			m.with("removed", removed.name)
		}
		m.before = "SELECT coalesce(json_agg(element ORDER BY " + m.column.kind.comparable("element") + "), '[]') FROM (SELECT DISTINCT " + j.of(m.column) + " AS element"
		m.after = "WHERE " + kept + ") elements"
	case by == "cel":
		m.column, m.rule = g.column(t, oneOf(intKind)), []option{{key: "cel", text: strconv.Quote("a > b ? a : b")}}
		m.before = "SELECT max(" + j.of(m.column) + ")"
	default:
		return nil
	}
	g.count("merge: " + by)
	return m
}

func (m *merge) with(key, text string) *merge {
	m.rule = append(m.rule, option{key: key, text: text})
	return m
}

func (m *merge) options(string) []option {
	return append([]option{{key: "merge", text: m.join.name + "." + memberName(m.join.target, m.column)}}, m.rule...)
}

func (m *merge) sql() string { return "(" + m.before + " FROM " + m.join.rows() + " " + m.after + ")" }
func (m *merge) kind() *kind { return resultKind }
