package query

import (
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/views/typed"
)

// Query is what a reader asks of the live generation. The zero value asks for the first documents in no special order.
type Query struct {
	// Text is searched for in all text and keyword fields: every word must occur, "…" is a phrase, word* a prefix,
	// -word must not occur, | is or (Elasticsearch's simple_query_string). Default: everything matches.
	Text string
	// Filters must all hold. Those on fields of the same nested list must hold for one and the same element of it.
	// Facets, Ranges and Sort see only such elements; see elements.go.
	Filters []Filter
	// Sort orders the hits. Default: relevance when there is Text, else the order of the index.
	Sort []Sort
	// Facets are fields whose most frequent values are counted over everything that matches. At most 16.
	Facets []string
	// ByValue has the facets that Facet.Sort orders by their values.
	ByValue []string
	// FacetSize is how many values of each facet are returned, at most 1,000. Default: 10.
	FacetSize int
	// Size is how many hits a page has, at most 1,000. Default: 20.
	Size int
	// NoHits asks for the total and the facets only: Size and Cursor have no meaning then, and Result has no cursor.
	// Default: false.
	NoHits bool
	// Cursor continues after the page that returned it, in the same point in time. Everything except Size and Facets
	// must be as in the first query. Default: the first page.
	Cursor string
	// SinglePage means that no other page will be requested: Result has no cursor, and no point in time is opened.
	// Default: false.
	SinglePage bool
	// Highlight returns fragments of the text fields with what matched in <em> and everything else escaped for HTML.
	// Default: false.
	Highlight bool
	// ExactTotal counts all matches, however many. Default: false, up to 10,000.
	ExactTotal bool
	// Approximate lets an engine estimate the total, the facets and the ranges if more than 10,000 documents match.
	// Default: false.
	Approximate bool
	// After is an offset that the answer must reflect. The caller must have waited for the runner's watermark to reach
	// it. Later pages reflect the same state as the first. Default: 0, what the index shows by itself.
	After event.Offset
	// Restriction limits the search to some documents and fields. Default: nil, all of them.
	Restriction *Restriction

	// Stats are numbers or times that are summed over everything that matches. They count as facets.
	Stats []string
	// Distinct names the fields whose different values are counted. With Grouping, they are counted in each group.
	// They count as facets.
	Distinct []string
	// OnlyMatching names a nested list. The engine removes the elements that do not meet Plan.Matching from each hit.
	// Default: none.
	OnlyMatching string
	// Ranges count the matching documents between bounds. They count as facets.
	Ranges []Ranges
	// Grouping asks for the totals of groups of the matching documents. Default: nil, none.
	Grouping *Grouping
	// Zone is the time zone of the dates in Filters and Ranges, and of periods that name none. Default: UTC.
	Zone string
	// Near is the place for DistanceField and for a greatest distance. Default: nil, none.
	Near *Near
	// Numbered asks for the page that begins after Offset hits, which must end within WindowMax. Like SinglePage it has
	// no cursor, but equal hits keep their order from one request to the next. Default: false.
	Numbered bool
	Offset   int

	// In has the fields in which Text or Typed is looked for. Default: all searched fields.
	In []string
	// Boost is a number outside lists. The score is multiplied by ln(2 + its value). Default: DefaultBoost.
	Boost string

	// The API sets the following for the steps of a search for typed text. They need a text section.

	// Typed replaces Text.
	Typed *typed.Input
	// DefaultBoost is the boost of Typed, if Boost is "" and the reader sees the field.
	DefaultBoost string
	// Meaning makes the step typed.AnyWord set Result.Vectors and Hit.NoVector.
	Meaning bool
	// Nearest asks for a list by vectors instead of words.
	Nearest *Nearest
	// List, unless it is nil, has the documents that match and their scores. Typed then only decides the highlights.
	List []Ranked
	// Union, unless it is nil, decides in place of List which documents match. List must have its IDs.
	Union *Union
}

// Paths returns the fields whose values the query compares, orders or counts.
func (q *Query) Paths() []string {
	paths := slices.Concat(q.Facets, q.Stats, q.Distinct, q.Grouping.Paths(), []string{q.Boost})
	for _, f := range Leaves(q.Filters...) {
		paths = append(paths, f.Field)
	}
	for _, s := range q.Sort {
		paths = append(paths, s.Field)
	}
	for _, r := range q.Ranges {
		paths = append(paths, r.Field)
	}
	if q.Near != nil {
		paths = append(paths, q.Near.Field)
	}
	return paths
}

// WindowMax is how many hits numbered pages reach.
const WindowMax = 10_000

// FacetSizeMax is how many values a facet has at most.
const FacetSizeMax = 1000

// Limits of a query.
const (
	sizeDefault      = 20
	sizeMax          = 1000
	facetsMax        = 16
	facetSizeDefault = 10
)
