package search

import (
	"fmt"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// dateBound writes a time in a form of dateFormat. For years BC and beyond 9999, that is the form of documents. No
// document has a year of more digits than dateFormat reads.
func dateBound(t time.Time) string {
	const afterYear = "-01-02T15:04:05.000000+00:00"
	switch t = t.UTC(); {
	case t.Year() < -9998:
		return "9999-01-01 BC"
	case t.Year() > 9_999_999:
		return "9999999-12-31"
	case t.Year() < 0: // 0001-01-01 east of UTC begins in the year 0, and OpenSearch 3 reads no "BC"
		return fmt.Sprintf("%04d%s BC", 1-t.Year(), t.Format(afterYear))
	case t.Year() > 9999:
		return fmt.Sprint(t.Year(), t.Format(afterYear))
	}
	return t.Format("2006-01-02T15:04:05.000000000Z")
}

// lastOf returns the last moment of a period. Its end would not do: Elasticsearch cuts both bounds to milliseconds, and a
// shorter period would be empty.
func lastOf(p query.Period) string { return dateBound(p.To.Add(-time.Nanosecond)) }

// inPeriods returns a clause that matches the times in any of some periods.
func inPeriods(path string, periods []query.Period) object {
	clauses := make([]object, len(periods))
	for i, p := range periods {
		clauses[i] = object{"range": object{path: object{"gte": dateBound(p.From), "lte": lastOf(p)}}}
	}
	return object{"bool": object{"should": clauses, "minimum_should_match": 1}}
}
