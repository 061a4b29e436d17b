package postgres

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

const (
	// An index is missing if a search reads readRowsMin rows without it, and indexGainMin times fewer with it. With a
	// smaller gain, Postgres may prefer the table.
	readRowsMin  = 10_000
	indexGainMin = 20
	// estimatedColumnsMax is how many filtered columns are considered. Each costs one EXPLAIN.
	estimatedColumnsMax = 8
)

// columnFilter has the conditions on one column that an index can serve.
type columnFilter struct {
	path       string
	conditions []condition
	share      float64 // of the documents that meet them, by the statistics of Postgres
}

// fixed reports whether all matches have one value, so that an index has them in the order of its next column.
func (f *columnFilter) fixed() bool {
	return slices.ContainsFunc(f.conditions, func(c condition) bool {
		return c.Op == query.In && len(c.Values) == 1 && !c.column.List && !isTimeType(c.column.Type)
	})
}

// columnFilters adds the conditions that all matches meet, and that an index can serve.
func columnFilters(list []columnFilter, conditions []condition) []columnFilter {
	for _, c := range conditions {
		if c.IsGroup() && !c.Not && c.Op != query.Element && len(c.alternatives) == 1 {
			list = columnFilters(list, c.alternatives[0])
		}
		if c.Not || c.IsGroup() || c.column.Packed || c.column.Narrow || c.column.Type == sqlInet || c.column == &ignoredColumn ||
			c.Op != query.In && (c.column.List || comparisons[c.Op] == "") || c.column.List && isTimeType(c.column.Type) {
			continue
		}
		if i := slices.IndexFunc(list, func(f columnFilter) bool { return f.path == c.column.Path }); i >= 0 {
			list[i].conditions = append(list[i].conditions, c)
		} else if len(list) < estimatedColumnsMax {
			list = append(list, columnFilter{path: c.column.Path, conditions: []condition{c}})
		}
	}
	return list
}

// searchCost estimates how many rows a search reads.
type searchCost struct {
	*request
	filters            []columnFilter
	documents, matches float64
}

// missingIndex returns the entry of postgres.indexes that would make a search much faster than the declared ones, or nil.
func (q *request) missingIndex(ctx context.Context, c *Client, r *record, declared [][]string) (_ []string, err error) {
	cost := searchCost{request: q, filters: columnFilters(nil, q.conditions)}
	if q.text != nil || q.place != nil || q.query.Nearest != nil || q.query.List != nil || len(cost.filters) == 0 && !q.sortsByIndex() {
		return nil, nil
	}
	if cost.documents, err = q.estimateRows(ctx, c, r, nil); err != nil || cost.documents < readRowsMin {
		return nil, err
	}
	if cost.matches, err = q.estimateRows(ctx, c, r, q.conditions); err != nil {
		return nil, err
	}
	for i, f := range cost.filters {
		rows, err := q.estimateRows(ctx, c, r, f.conditions)
		if err != nil {
			return nil, err
		}
		cost.filters[i].share = rows / cost.documents
	}
	return cost.bestIndex(r, declared), nil
}

// estimateRows returns how many documents the planner expects to meet conditions.
func (q *request) estimateRows(ctx context.Context, c *Client, r *record, conditions []condition) (float64, error) {
	var st statement
	list, err := q.conditionsSQL(&st, r, conditions)
	if err != nil {
		return 0, err
	}
	var plans [1]struct {
		Plan struct {
			Rows float64 `json:"Plan Rows"`
		}
	}
	err = c.pool.QueryRow(ctx, "EXPLAIN (FORMAT JSON) SELECT FROM "+strings.Join(append([]string{c.undivided(r).sql()}, list...), " AND "), st.args...).Scan(&plans)
	return max(1, plans[0].Plan.Rows), err
}

func (s *searchCost) bestIndex(r *record, declared [][]string) (best []string) {
	gains := func(before, after float64) bool { return before >= max(readRowsMin, after*indexGainMin) }
	allNow, pageNow := s.rows(r.reindexed(declared))
	least := allNow + pageNow
	for _, paths := range s.candidates() {
		for i := range paths {
			paths[i] = strings.TrimPrefix(paths[i], "..") // of a column with keys
		}
		all, page := s.rows(r.reindexed(append(slices.Clip(declared), paths)))
		if (gains(pageNow, page) || s.from == nil && gains(allNow, all)) && all+page < least {
			best, least = paths, all+page
		}
	}
	return best
}

// candidates returns indexes that begin with the fixed columns, and end with the sort or another filter.
func (s *searchCost) candidates() (list [][]string) {
	var fixed []string
	for _, f := range s.filters {
		if f.fixed() {
			fixed = append(fixed, f.path)
		}
	}
	slices.Sort(fixed)
	if s.sortsByIndex() && !slices.Contains(fixed, s.sorts[0].column.Path) {
		list = append(list, append(slices.Clone(fixed), s.sorts[0].column.Path))
	}
	for _, f := range s.filters {
		if f.conditions[0].column.List {
			list = append(list, []string{f.path})
		} else if !f.fixed() {
			list = append(list, append(slices.Clone(fixed), f.path))
		}
	}
	return append(list, fixed)
}

// rows returns how many rows the best indexes of a layout read to find all matches, and to fill the page.
func (s *searchCost) rows(r *record) (all, page float64) {
	all, page = s.documents, s.documents
	for _, x := range append(r.fieldIndexes(), fieldIndex{withID: true}) { // the last is the primary key
		rows, rest := s.documents, x.columns
		for ; len(rest) > 0; rest = rest[1:] {
			i := slices.IndexFunc(s.filters, func(f columnFilter) bool { return f.path == r.Columns[rest[0]].Path })
			if i < 0 {
				break
			}
			if rows *= s.filters[i].share; !s.filters[i].fixed() {
				break
			}
		}
		all = min(all, rows)
		if x.withID && (len(rest)+len(s.sorts) == 0 || len(rest) == 1 && s.sortsByIndex() && r.Columns[rest[0]].Path == s.sorts[0].column.Path) {
			rows *= min(1, float64(s.query.Offset+s.query.Size+1)/s.matches)
		}
		page = min(page, rows)
	}
	return all, page
}
