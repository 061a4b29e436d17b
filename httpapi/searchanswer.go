package httpapi

import (
	"encoding/json"
	"math"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/searchbox"
)

type searchBody struct {
	Total       int64         `json:"total" doc:"How many documents match."`
	Exact       bool          `json:"exact" doc:"Whether total is exact. If not, at least so many documents match."`
	Matched     string        `json:"matched,omitempty" enum:"all,some,hybrid" doc:"With text: the documents have all words, have some of them, or were also found by meaning."`
	Corrected   string        `json:"corrected,omitempty" doc:"The text with its corrections. It has only corrections that a document of this page shows."`
	RankingCut  bool          `json:"ranking_cut,omitempty" doc:"Always absent. Earlier versions set it if they ranked only 10,000 of the matches."`
	Pending     *int64        `json:"pending,omitempty" doc:"With meaning: how many documents of the view wait for their vector."`
	Documents   []searchHit   `json:"documents"`
	Facets      []facet       `json:"facets,omitempty"`
	Stats       []fieldStats  `json:"stats,omitempty"`
	Ranges      []fieldRanges `json:"ranges,omitempty"`
	Cursor      string        `json:"cursor,omitempty" doc:"For the next page; absent when there is none."`
	DeadLetters int           `json:"dead_letters,omitempty" doc:"How many documents of the view could not be written. The answer may have their older versions, or lack them. Callers with claims do not get it."`
	Notes       []string      `json:"notes,omitempty" doc:"Parts of the request that may be mistakes, with the likely correction, and warnings about the answer."`
	TookMs      int64         `json:"took_ms" doc:"Time in the search sink, in milliseconds."`
}

type searchHit struct {
	DocumentEntry
	Score      *float64            `json:"score,omitempty" doc:"Relevance, when documents are ordered by it."`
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

type fieldStats struct {
	Field string   `json:"field"`
	Count int64    `json:"count" doc:"How many documents have a finite value."`
	Min   *float64 `json:"min,omitempty" doc:"Absent if count is 0, as are max and avg."`
	Max   *float64 `json:"max,omitempty"`
	Sum   *float64 `json:"sum,omitempty" doc:"Absent if it is too large for a double, as is avg."`
	Avg   *float64 `json:"avg,omitempty"`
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

// searchAnswer returns the body of an answer. near may be nil.
func searchAnswer(a *searchbox.Answer, near *query.Near) searchBody {
	body := searchBody{
		Total: a.Total, Exact: a.Exact, Matched: string(a.Matched), RankingCut: a.RankingCut, Pending: a.Pending,
		Corrected: a.Corrected, Notes: a.Notes, TookMs: a.Took.Milliseconds(), Documents: make([]searchHit, len(a.Hits)),
	}
	for i, h := range a.Hits {
		body.Documents[i] = searchHit{
			DocumentEntry: DocumentEntry{ID: h.ID, Version: h.Version, Document: h.Source}, Score: h.Score, Highlight: h.Highlight, NotIndexed: h.Ignored,
		}
		if near != nil {
			body.Documents[i].Distance = searchbox.Distance(near, h.Source)
		}
	}
	for _, f := range a.Facets {
		values := make([]bucket, len(f.Buckets))
		for i, b := range f.Buckets {
			values[i] = bucket{Value: b.Value, Count: b.Count}
		}
		body.Facets = append(body.Facets, facet{Field: f.Field, Values: values, Other: f.Other})
	}
	for _, s := range a.Stats {
		body.Stats = append(body.Stats, statsOf(s))
	}
	for _, r := range a.Ranges {
		body.Ranges = append(body.Ranges, rangesOf(r))
	}
	return body
}

func statsOf(s query.Stats) fieldStats {
	finite := func(n float64) *float64 {
		if math.IsInf(n, 0) || math.IsNaN(n) {
			return nil
		}
		return &n
	}
	stats := fieldStats{Field: s.Field, Count: s.Count, Sum: finite(s.Sum)}
	if s.Count > 0 {
		stats.Min, stats.Max, stats.Avg = finite(s.Min), finite(s.Max), finite(s.Sum/float64(s.Count))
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
