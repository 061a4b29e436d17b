package search

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
)

// searchAnswer is the part of Elasticsearch's answer that is read here.
type searchAnswer struct {
	PIT      string `json:"pit_id"`
	Took     int64  `json:"took"`
	TimedOut bool   `json:"timed_out"`
	Shards   shards `json:"_shards"`
	Hits     struct {
		Total *total      `json:"total"`
		Hits  []answerHit `json:"hits"`
	} `json:"hits"`
	Facets aggregations `json:"aggregations"`
}

type total struct {
	Value    int64  `json:"value"`
	Relation string `json:"relation"`
}

type answerHit struct {
	Index     string              `json:"_index"`
	ID        string              `json:"_id"`
	Version   event.Offset        `json:"_version"`
	Score     *float64            `json:"_score"`
	Source    json.RawMessage     `json:"_source"`
	Highlight map[string][]string `json:"highlight"`
	Ignored   []string            `json:"_ignored"`
	Sort      json.RawMessage     `json:"sort"`
	Fields    map[string][]any    `json:"fields"`
	Inner     innerHits           `json:"inner_hits"`
}

// answerFacet is an aggregation: terms, filters or stats.
type answerFacet struct {
	Buckets []struct {
		Key   json.RawMessage `json:"key"`
		Text  *string         `json:"key_as_string"`
		Count int64           `json:"doc_count"`
		// Documents and Inner answer plan.aggregateSelected.
		Documents struct {
			Count int64 `json:"doc_count"`
		} `json:"documents"`
	} `json:"buckets"`
	Inner *answerFacet `json:"inner"`
	Other int64        `json:"sum_other_doc_count"`
	// ErrorBound is 0 if the counts are exact.
	ErrorBound int64 `json:"doc_count_error_upper_bound"`

	Value int64        `json:"value"` // of cardinality
	Count int64        `json:"count"`
	Min   answerNumber `json:"min"`
	Max   answerNumber `json:"max"`
	Sum   answerNumber `json:"sum"`

	Documents int64     `json:"doc_count"` // of a filter
	tree      groupNode // only of groupsName
}

func facetName(i int) string { return "f" + strconv.Itoa(i) }

// result turns an answer into a Result without a cursor.
func (a *searchAnswer) result(p *plan) (*query.Result, error) {
	r := &query.Result{Notes: p.Notes, Took: time.Duration(a.Took) * time.Millisecond, Hits: make([]query.Hit, len(a.Hits.Hits))}
	if a.Hits.Total != nil {
		r.Total, r.Exact = a.Hits.Total.Value, a.Hits.Total.Relation == "eq"
	}
	scored := p.scored()
	for i, hit := range a.Hits.Hits {
		r.Hits[i] = query.Hit{ID: hit.ID, Version: hit.Version, Source: p.companions.asComposed(hit.Source), Highlight: hit.Highlight, Ignored: hit.Ignored}
		if scored {
			r.Hits[i].Score = hit.Score
		}
	}
	if p.Words != nil && p.Query.Highlight {
		marker := match.NewMarker(p.Words, p.Scope)
		for i := range r.Hits {
			r.Hits[i].Highlight = marker.Mark(r.Hits[i].Source)
		}
	}
	if err := a.keepMatching(p, r.Hits); err != nil {
		return nil, err
	}
	for i, f := range p.Facets {
		agg, ok := a.Facets[facetName(i)]
		if !ok {
			return nil, fmt.Errorf("search answer has no facet %s", f.Path)
		}
		r.Facets = append(r.Facets, agg.unwrapped().facet(p.Query.Facets[i], f.Kind, p.Query.FacetSize))
		if f.Keyed && slices.ContainsFunc(r.Facets[i].Buckets, func(b query.Bucket) bool { return isOfOtherPath(b.Value) }) {
			return nil, errOtherPaths
		}
	}
	p.DescribeFacets(r)
	return r, a.readSummaries(p, r)
}

func (a answerFacet) facet(name string, k query.Kind, size int) query.Facet {
	facet := query.Facet{Field: name, Other: a.Other, Buckets: make([]query.Bucket, min(size, len(a.Buckets)))}
	for i, b := range a.Buckets {
		if i >= size {
			facet.Other += b.Count
			continue
		}
		bucket := query.Bucket{Value: b.Key, Count: b.Count}
		switch {
		case k == query.KindBool && b.Text != nil:
			bucket.Value = json.RawMessage(*b.Text)
		case b.Text != nil:
			bucket.Value, _ = json.Marshal(*b.Text) // a string always can be encoded
		}
		facet.Buckets[i] = bucket
	}
	return facet
}
