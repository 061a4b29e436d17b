package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

// result is what one method achieved on one engine.
type result struct {
	score float64
	hits  [][]string // for each query, the ids of its first ten documents
}

// empty returns the number of queries without a hit.
func (r result) empty() (n int) {
	for _, ids := range r.hits {
		if len(ids) == 0 {
			n++
		}
	}
	return n
}

// common returns the share of hits that two results of the same queries have in common. Each query counts with the
// longer of its two lists.
func common(a, b result) float64 {
	shared, all := 0, 0
	for i := range min(len(a.hits), len(b.hits)) {
		all += max(len(a.hits[i]), len(b.hits[i]))
		for _, id := range a.hits[i] {
			if slices.Contains(b.hits[i], id) {
				shared++
			}
		}
	}
	if all == 0 {
		return 1
	}
	return float64(shared) / float64(all)
}

// results has the results by engine and by the name of the method.
type results map[string]map[string]result

// print writes a table of the scores, and one that compares each pair of engines.
func (all results) print(out io.Writer, o options) error {
	methodName := func(row int) string { return methods[row].name }
	scores, pairs := make(grid, 1+len(methods)), make(grid, 1+len(methods))
	scores.add("nDCG@10 (empty answers)", methodName)
	pairs.add("first ten hits in common", methodName)
	for i, engine := range o.engines {
		scores.add(engine, func(row int) string {
			r, ran := all[engine][methodName(row)]
			if !ran {
				return ""
			}
			return fmt.Sprintf("%.3f (%d)", r.score, r.empty())
		})
		for _, other := range o.engines[i+1:] {
			pairs.add(engine+", "+other, func(row int) string {
				a, ran := all[engine][methodName(row)]
				b, also := all[other][methodName(row)]
				if !ran || !also {
					return ""
				}
				return fmt.Sprintf("%.1f%%", 100*common(a, b))
			})
		}
	}
	isEmpty := func(row []string) bool { return strings.Join(row[1:], "") == "" }
	tables := []grid{slices.DeleteFunc(scores, isEmpty)}
	if len(o.engines) > 1 {
		tables = append(tables, slices.DeleteFunc(pairs, isEmpty))
	}
	fmt.Fprintf(out, "%s: %d queries\n", o.queries, len(all[o.engines[0]][methods[0].name].hits))
	return printGrids(out, tables...)
}
