package postgres

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// summaryParts returns the parts of a search statement for facets, statistics, ranges and groups, in this order.
func (q *request) summaryParts(st *statement, base matches) (parts []string, err error) {
	add := func(count, values, from string) {
		parts = append(parts, fmt.Sprintf("SELECT %d, %s, NULL, NULL, NULL, ARRAY[%s] FROM %s", partFacets+len(parts), count, values, from))
	}
	for _, facet := range q.facets {
		add("f.n", sendable("f.value", facet.Type)+", f.total::text", fmt.Sprintf(`(SELECT c.value, c.n, pg_catalog.sum(c.n) OVER () AS total
  FROM (%s) AS c WHERE c.value IS NOT NULL ORDER BY c.n DESC, c.value LIMIT %d) AS f`, facetSQL(st, facet, base), q.query.FacetSize))
	}
	for _, c := range q.stats {
		all := aggregatesOf(c, "s.v")
		add(all[0], sendable(all[1], c.summedType())+", "+sendable(all[2], c.summedType())+", "+sendable(all[3], sqlNumeric), presentValues(st, c, base))
	}
	for i, c := range q.ranges {
		rows, from, value := rangeValues(st, c, base)
		counts, err := rangeCounts(st, c, from, value, q.query.Ranges[i].Bounds, q.plan.Bounds[i])
		if err != nil {
			return nil, fmt.Errorf("%w: ranges: %w", query.ErrBadQuery, err)
		}
		add("0", strings.Join(counts, ", "), rows.sql())
	}
	if q.grouping != nil {
		part, err := q.grouping.sql(st, base)
		return append(parts, part), err
	}
	return parts, nil
}

// facetSQL counts the documents that have each value. An element of a list counts once for each document.
func facetSQL(st *statement, c *column, base matches) string {
	if !c.many() {
		return fmt.Sprintf("SELECT %s AS value, pg_catalog.count(*) AS n FROM %s GROUP BY 1", c.ordered("t."+quote(c.Name)), base.sql())
	}
	from, value := c.each(st)
	if c.Type != sqlText || c.selection != nil { // the texts of a whole list are distinct, but 1.0 is 1
		from, value = fmt.Sprintf("LATERAL (SELECT DISTINCT %s FROM %s) AS u(v)", c.ordered(value), from), "u.v"
	}
	return fmt.Sprintf("SELECT %s AS value, pg_catalog.count(*) AS n FROM %s, %s WHERE %s GROUP BY 1", value, base.from, from, base.where)
}

// presentValues returns a FROM item s with the values v that are not null.
func presentValues(st *statement, c *column, base matches) string {
	value := "t." + quote(c.Name)
	if c.many() {
		var from string
		from, value = c.each(st)
		base.from += ", " + from
	}
	return fmt.Sprintf("(SELECT %s FROM %s) AS s (v) WHERE s.v IS NOT NULL", value, base.sql())
}

// rangeValues returns the rows whose ranges are counted, and column.each for one of them. from is "" for a single value.
func rangeValues(st *statement, c *column, base matches) (rows matches, from, value string) {
	if !c.many() {
		return base, "", "t." + quote(c.Name)
	}
	if from, value = c.each(st); c.selection == nil {
		return base, from, value
	}
	// OFFSET makes Postgres select the elements once, and not for each range.
	lists := fmt.Sprintf("(SELECT ARRAY(SELECT %s FROM %s) FROM %s OFFSET 0) AS s (list)", value, from, base.sql())
	return matches{lists, "true"}, "pg_catalog.unnest(s.list) AS e(v)", "e.v"
}

// rangeCounts returns an aggregate for each range. The bounds are compared as those of filters are.
func rangeCounts(st *statement, c *column, from, value string, bounds []string, periods []query.Period) (counts []string, err error) {
	for i := range len(bounds) + 1 {
		var between []string
		for j, op := range []query.Op{query.Gte, query.Lt} {
			if at := i - 1 + j; at >= 0 && at < len(bounds) {
				one := condition{Field: c.Path, Op: op, Values: bounds[at : at+1], column: c}
				if periods != nil {
					one.periods = periods[at : at+1]
				}
				text, err := one.compare(st, value)
				if err != nil {
					return nil, err
				}
				between = append(between, "("+text+")")
			}
		}
		holds := strings.Join(between, " AND ")
		if c.many() {
			holds = fmt.Sprintf("EXISTS (SELECT FROM %s WHERE %s)", from, holds)
		}
		counts = append(counts, "(pg_catalog.count(*) FILTER (WHERE "+holds+"))::text")
	}
	return counts, nil
}

// emptyResult returns a result that has each facet, statistic and list of ranges, but no values.
func (q *request) emptyResult() *query.Result {
	result := &query.Result{Hits: []query.Hit{}, Notes: q.plan.Notes}
	for _, name := range q.query.Facets {
		result.Facets = append(result.Facets, query.Facet{Field: name, Buckets: []query.Bucket{}})
	}
	for _, f := range q.plan.Stats {
		result.Stats = append(result.Stats, query.NewStats(f))
	}
	for _, asked := range q.query.Ranges {
		result.Ranges = append(result.Ranges, query.RangeCounts{Ranges: asked})
	}
	return result
}

// addSummary reads a row of one of summaryParts.
func (q *request) addSummary(result *query.Result, row *searchRow) error {
	i := row.part - partFacets
	if i < len(q.facets) {
		return addBucket(&result.Facets[i], q.facets[i], row)
	}
	if i -= len(q.facets); i < len(q.stats) {
		result.Stats[i].Count = row.n
		return readStats(&result.Stats[i], q.stats[i], row.values)
	}
	counts := &result.Ranges[i-len(q.stats)].Counts
	for _, text := range row.values {
		n, err := strconv.ParseInt(*text, 10, 64)
		if err != nil {
			return fmt.Errorf("read ranges: %w", err)
		}
		*counts = append(*counts, n)
	}
	return nil
}

// addBucket reads one value of a facet, and how many values there are in all.
func addBucket(facet *query.Facet, c *column, row *searchRow) error {
	value, err := facetValue(*row.values[0], c.Type, func(t time.Time) []byte { return strconv.AppendQuote(nil, query.FormatTime(t)) })
	if err != nil {
		return fmt.Errorf("read facet: %w", err)
	}
	total, err := strconv.ParseInt(*row.values[1], 10, 64)
	if err != nil {
		return fmt.Errorf("read facet: %w", err)
	}
	facet.Buckets = append(facet.Buckets, query.Bucket{Value: value, Count: row.n})
	if len(facet.Buckets) == 1 {
		facet.Other = total
	}
	facet.Other -= row.n
	return nil
}

// readStats reads the minimum, the maximum and the sum of statistics that have their count.
func readStats(stats *query.Stats, c *column, values []*string) error {
	if stats.Count == 0 {
		return nil
	}
	if stats.Rounded = c.summedType() == sqlFloat; !stats.Rounded {
		stats.Digits.Min, stats.Digits.Max, stats.Digits.Sum = *values[0], *values[1], *values[2]
	}
	for i, into := range []*float64{&stats.Min, &stats.Max, &stats.Sum} {
		value, err := receive(*values[i], []string{c.summedType(), c.summedType(), sqlNumeric}[i])
		if err == nil {
			*into, err = strconv.ParseFloat(inputText(value), 64)
		}
		if err != nil && !errors.Is(err, strconv.ErrRange) { // such a sum is infinite
			return fmt.Errorf("read statistics: %w", err)
		}
		if err == nil && (math.IsNaN(*into) || math.IsInf(*into, 0)) {
			return fmt.Errorf("%w: stats: %q is NaN or infinite in a matching document; add a filter with two bounds on it", query.ErrBadQuery, stats.Field)
		}
	}
	return nil
}
