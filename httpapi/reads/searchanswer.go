package reads

import (
	"encoding/json"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

type searchBody struct {
	Total       int64         `json:"total" doc:"How many documents match."`
	Exact       bool          `json:"exact" doc:"Whether total is exact. If not, it is a lower bound, or with approximate an estimate."`
	Estimated   bool          `json:"approximate,omitempty" doc:"Some counts of total, facets and ranges are estimated from a sample."`
	Matched     string        `json:"matched,omitempty" enum:"all,some,hybrid" doc:"With text: the documents have all words, have some of them, or were also found by meaning."`
	Corrected   string        `json:"corrected,omitempty" doc:"The text with its corrections. It has only corrections that a document of this page shows."`
	RankingCut  bool          `json:"ranking_cut,omitempty" doc:"Always absent, because all matches are ranked."`
	Pending     *int64        `json:"pending,omitempty" doc:"With meaning: how many documents of the view wait for their vector."`
	Documents   []searchHit   `json:"documents"`
	Facets      []facet       `json:"facets,omitempty"`
	Stats       []fieldStats  `json:"stats,omitempty"`
	Distinct    []distinct    `json:"distinct,omitempty"`
	Ranges      []fieldRanges `json:"ranges,omitempty"`
	Groups      []group       `json:"groups,omitzero" doc:"With group_by."`
	MoreGroups  bool          `json:"more_groups,omitempty" doc:"There are more groups than group_size."`
	Approximate bool          `json:"approximate_groups,omitempty" doc:"A group may be missing or lack documents: a shard has returned only its best groups, or a value of a key is not indexed. Never in Postgres."`
	Cursor      string        `json:"cursor,omitempty" doc:"For the next page; absent when there is none."`
	DeadLetters int           `json:"dead_letters,omitempty" doc:"How many documents of the view could not be written. The answer lacks them. Callers with claims do not get it."`
	Notes       []string      `json:"notes,omitempty" doc:"Parts of the request that may be mistakes, with the likely correction, and warnings about the answer."`
	TookMs      int64         `json:"took_ms" doc:"Time in the search sink, in milliseconds."`
}

type searchHit struct {
	DocumentEntry
	Score      *float64            `json:"score,omitempty" doc:"Relevance, when documents are ordered by it."`
	Similarity *float64            `json:"similarity,omitempty" doc:"With meaning: the cosine between the vectors of the text and the document. Absent if the document has no vector."`
	Distance   *float64            `json:"distance,omitempty" doc:"From the place in near, in metres. Absent if the document has no place."`
	Highlight  map[string][]string `json:"highlight,omitempty" doc:"Fragments by field. Matches are in <em>, and all other text is escaped for HTML."`
	NotIndexed []string            `json:"not_indexed,omitempty" doc:"Fields with a value that is in the document but not in the index, because it is too long or the field's type cannot hold it."`
}

type facet struct {
	Field  string   `json:"field"`
	Values []bucket `json:"values"`
	Other  int64    `json:"other" doc:"How many occurrences the values have that are not listed."`
}

type bucket struct {
	Value json.RawMessage `json:"value"`
	Count int64           `json:"count"`
}

type group struct {
	Key      map[string]json.RawMessage `json:"key" doc:"The value of each key, by its field. A period is given by its beginning."`
	Count    int64                      `json:"count" doc:"How many documents the group has."`
	Stats    []fieldStats               `json:"stats,omitempty"`
	Distinct []distinct                 `json:"distinct,omitempty"`
}

type distinct struct {
	Field       string `json:"field"`
	Count       int64  `json:"count" doc:"How many different values the field has."`
	Approximate bool   `json:"approximate,omitempty" doc:"The count is an estimate. Never in Postgres."`
}

type fieldStats struct {
	Field    string    `json:"field"`
	Count    int64     `json:"count" doc:"How many documents, or elements of a nested list, have a finite value."`
	Min      statistic `json:"min,omitzero" doc:"Absent if count is 0, as are max and avg."`
	Max      statistic `json:"max,omitzero"`
	Sum      statistic `json:"sum,omitzero" doc:"Absent if it is too large for a double, as is avg."`
	Avg      statistic `json:"avg,omitzero"`
	Earliest string    `json:"earliest,omitempty" doc:"For a date or a time, earliest and latest replace min, max, sum and avg. A time is in UTC."`
	Latest   string    `json:"latest,omitempty"`
	Rounded  bool      `json:"rounded,omitempty" doc:"The numbers were computed as doubles, so their last digits may be wrong. Otherwise min, max and sum are exact."`
}

// statistic is a JSON number, which may have more digits than a double.
type statistic struct{ json.RawMessage }

// Schema implements huma.SchemaProvider.
func (statistic) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Type: huma.TypeNumber, Format: "double"}
}

// statisticOf returns the zero value for a number that is not finite. digits may be "".
func statisticOf(n float64, digits string) statistic {
	text, err := json.Marshal(n)
	switch {
	case err != nil:
		return statistic{}
	case strings.Contains(digits, "."):
		text = []byte(strings.TrimSuffix(strings.TrimRight(digits, "0"), "."))
	case digits != "":
		text = []byte(digits)
	}
	return statistic{text}
}

type fieldRanges struct {
	Field  string       `json:"field"`
	Ranges []rangeCount `json:"ranges"`
}

type rangeCount struct {
	From  string `json:"from,omitempty" doc:"The lower bound as the request has it. It belongs to the range."`
	To    string `json:"to,omitempty" doc:"The upper bound, which does not belong to the range."`
	Count int64  `json:"count"`
}

// searchAnswer returns the body of the answer to a query. Distances and corrections come from the whole documents.
func searchAnswer(a *searchbox.Answer, q *query.Query, selection *rules.Selection) searchBody {
	body := searchBody{
		Total: a.Total, Exact: a.Exact, Estimated: a.Approximate, Matched: string(a.Matched), Pending: a.Pending,
		Corrected: a.Corrected, Notes: a.Notes, TookMs: a.Took.Milliseconds(), Documents: make([]searchHit, len(a.Hits)),
	}
	for i, h := range a.Hits {
		body.Documents[i] = searchHit{
			ID: h.ID, Version: h.Version, Document: selection.Project(h.Source),
			Score: h.Score, Highlight: h.Highlight, NotIndexed: h.Ignored,
			Similarity: a.Similarity(h.ID),
		}
		if q.Near != nil {
			body.Documents[i].Distance = searchbox.Distance(q.Near, h.Source)
		}
	}
	for _, f := range a.Facets {
		values := make([]bucket, len(f.Buckets))
		for i, b := range f.Buckets {
			values[i] = bucket{Value: b.Value, Count: b.Count}
		}
		body.Facets = append(body.Facets, facet{Field: f.Field, Values: values, Other: f.Other})
	}
	body.Stats, body.Distinct = allStatsOf(a.Stats)
	for _, r := range a.Ranges {
		body.Ranges = append(body.Ranges, rangesOf(r))
	}
	if a.Grouped != nil {
		body.Groups, body.MoreGroups, body.Approximate = groupsOf(a.Grouped.Groups, q.Grouping.Keys), a.Grouped.More, a.Grouped.Approximate
	}
	return body
}

func groupsOf(rows []query.GroupRow, keys []query.GroupKey) []group {
	groups := make([]group, len(rows))
	for i, row := range rows {
		groups[i] = group{Key: map[string]json.RawMessage{}, Count: row.Count}
		for j, key := range keys {
			groups[i].Key[key.Field] = row.Key[j]
		}
		groups[i].Stats, groups[i].Distinct = allStatsOf(row.Stats)
	}
	return groups
}

func allStatsOf(list []query.Stats) (stats []fieldStats, counts []distinct) {
	for _, s := range list {
		switch {
		case s.Distinct:
			counts = append(counts, distinct{s.Field, s.Count, s.Rounded})
		case s.Time:
			span := fieldStats{Field: s.Field, Count: s.Count, Rounded: s.Rounded}
			if s.Count > 0 {
				span.Earliest, span.Latest = s.Span()
			}
			stats = append(stats, span)
		default:
			stats = append(stats, statsOf(s))
		}
	}
	return stats, counts
}

func statsOf(s query.Stats) fieldStats {
	stats := fieldStats{Field: s.Field, Count: s.Count, Sum: statisticOf(s.Sum, s.Digits.Sum), Rounded: s.Rounded}
	if s.Count > 0 {
		stats.Min, stats.Max = statisticOf(s.Min, s.Digits.Min), statisticOf(s.Max, s.Digits.Max)
	}
	if s.Count > 0 && stats.Sum.RawMessage != nil {
		stats.Avg = statisticOf(s.Avg(), "")
	}
	return stats
}

func rangesOf(r query.RangeCounts) fieldRanges {
	list := make([]rangeCount, len(r.Counts))
	for i, n := range r.Counts {
		list[i].Count = n
	}
	for i, bound := range r.Bounds {
		list[i].To, list[i+1].From = bound, bound
	}
	return fieldRanges{Field: r.Field, Ranges: list}
}
