package postgres

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views/query"
)

// selection is the part of a nested list that facets, ranges and sorts see; see query.Plan.Selection.
type selection struct {
	record *record
	braces condition

	// The SQL of the elements is written once for each statement, because the number of parameters is limited.
	statement *statement
	elements  matches
	element   string
}

// selectElements replaces the columns of facets, statistics, ranges and sorts on nested lists by copies that have a selection.
func (q *request) selectElements(r *record, p *query.Plan) error {
	var columns []**column
	for i := range q.facets {
		columns = append(columns, &q.facets[i])
	}
	for i := range q.ranges {
		columns = append(columns, &q.ranges[i])
	}
	for i := range q.stats {
		columns = append(columns, &q.stats[i])
	}
	for i := range q.sorts {
		columns = append(columns, &q.sorts[i].column)
	}
	byList := map[string]*selection{}
	for _, at := range columns {
		if *at == nil || !(*at).List {
			continue
		}
		c := **at
		if c.Nest == "" || p.Selection(c.Nest) == nil && !slices.Contains(q.stats, *at) { // statistics need the elements, because a column drops repeated values
			continue
		}
		if byList[c.Nest] == nil {
			byList[c.Nest] = &selection{record: r, braces: r.bracesOf(p, c.Nest)}
			if err := byList[c.Nest].write(&statement{}); err != nil {
				return fmt.Errorf("%w: filter: %w", query.ErrBadQuery, err)
			}
		}
		c.selection, *at = byList[c.Nest], &c
	}
	return nil
}

// bracesOf returns the condition that selects the elements of a nested list. It may select all.
func (r *record) bracesOf(p *query.Plan, list string) condition {
	if selected := p.Selection(list); selected != nil {
		return r.conditionOf(*selected)
	}
	return condition{Op: query.Element, Field: list, alternatives: [][]condition{nil}}
}

func (s *selection) write(st *statement) (err error) {
	s.statement = st
	s.elements, s.element, err = s.braces.matchingElements(st, s.record)
	return err
}

// each is column.each for the selected elements. Their values may repeat.
func (s *selection) each(st *statement, c *column) (from, value string) {
	if s.statement != st {
		_ = s.write(st) // selectElements has written the same conditions without an error
	}
	from, value = c.eachPacked(st, s.element)
	return fmt.Sprintf("LATERAL (SELECT %s FROM %s, %s WHERE %s) AS e(v)", value, s.elements.from, from, s.elements.where), "e.v"
}

// source returns the column of the table t from which the values are read.
func (c *column) source() string {
	if c.selection != nil || c.Packed {
		return "t._packed"
	}
	return "t." + quote(c.Name)
}
