package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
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
	var scores, pairs []column
	for i, engine := range o.engines {
		scores = append(scores, column{engine, func(method string) string {
			r, ran := all[engine][method]
			if !ran {
				return ""
			}
			return fmt.Sprintf("%.3f (%d)", r.score, r.empty())
		}})
		for _, other := range o.engines[i+1:] {
			pairs = append(pairs, column{engine + ", " + other, func(method string) string {
				a, ran := all[engine][method]
				b, also := all[other][method]
				if !ran || !also {
					return ""
				}
				return fmt.Sprintf("%.1f%%", 100*common(a, b))
			}})
		}
	}
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	fmt.Fprintf(w, "%s: %d queries\n", o.queries, len(all[o.engines[0]][methods[0].name].hits))
	printTable(w, "nDCG@10 (empty answers)", scores)
	printTable(w, "first ten hits in common", pairs)
	return w.Flush()
}

// column is a column of a table that has a row for each method.
type column struct {
	title string
	cell  func(method string) string // "" if the method did not run
}

// printTable leaves out the rows without a value, and a table without columns.
func printTable(w io.Writer, title string, columns []column) {
	if len(columns) == 0 {
		return
	}
	for _, c := range columns {
		title += "\t" + c.title
	}
	fmt.Fprintf(w, "\n%s\n", title)
	for _, m := range methods {
		cells := ""
		for _, c := range columns {
			cells += "\t" + c.cell(m.name)
		}
		if strings.TrimSpace(cells) != "" {
			fmt.Fprintln(w, m.name+cells)
		}
	}
}
