package postgres

import (
	"context"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"github.com/lanternist/lanternist/views/query"
)

// An estimate counts the matches in a fraction of the documents. The hash of a document's id decides which fractions
// contain it, so documents that do not match cannot change an estimate. Each fraction has a lexeme in the index of words.

// fraction is a part of the documents. Fraction n has one document in 2ⁿ, among them all those of fraction n+1.
type fraction uint8

const (
	// In largestFraction, 250 documents stand for a count of 1,000.
	largestFraction  fraction = 2
	smallestFraction fraction = 7
)

const (
	// estimatedMatchesMin is how many matches smallestFraction must have for an estimate. They stand for about 17,000. With
	// totalMax matches, fewer than one search in ten million finds so many.
	estimatedMatchesMin = 130
	// countedMin is how many documents make a count precise. Its standard error is then 7%.
	countedMin = 200
	// preciseCountMin is the least count that must be precise.
	preciseCountMin = 1000
)

// lexeme returns the lexeme of the documents in the fraction. No word and no prefix of a search has a capital letter.
func (f fraction) lexeme() string { return "Fraction " + strconv.Itoa(int(f)) }

// addFractions enters the lexemes of the fractions that contain the document with an id.
func (l *wordList) addFractions(id string) {
	last := min(smallestFraction, fraction(bits.TrailingZeros64(xxhash.Sum64String(id))))
	for f := largestFraction; f <= last; f++ {
		l.enter(f.lexeme()) // wordsBytesMax leaves room for them
	}
}

// suffices reports whether the fraction is large enough for a count. Either the estimate is precise, or the count is
// very probably below preciseCountMin.
func (f fraction) suffices(count int64) bool {
	counted := float64(count >> f)
	return counted >= countedMin || int64(counted+3*math.Sqrt(counted)+3)<<f < preciseCountMin
}

// mayEstimate reports whether an estimate is allowed and can save time. Statistics and groups read all matches anyway,
// and a cursor has the total.
func (q *request) mayEstimate(r *record) bool {
	return q.query.Approximate && r.Format >= prefixesFormat && q.query.List == nil && len(q.stats) == 0 && q.grouping == nil &&
		(q.from == nil || q.query.HasSummaries())
}

// approximate answers a search whose counts may be estimates. If the dictionary expects few matches, it first tries to
// count them all. It never does under a rule for rows or fields, because the dictionary includes the forbidden ones.
func (q *request) approximate(ctx context.Context, c *Client, r *record) (*query.Result, error) {
	if err := q.loadFrequencies(ctx, c, r); err != nil {
		return nil, err
	}
	seesAll := q.query.Typed != nil && len(q.granted) == 0 && !q.text.scope.Private
	if seesAll && q.from == nil && q.frequencies.likelyMatches(q.text.match) <= totalMax {
		exact := *q
		if result, err := exact.planAndFetch(ctx, c, r); err != nil || result.Exact && result.Total <= totalMax {
			return result, err
		}
	}
	if err := q.estimateCounts(ctx, c, r); err != nil || q.estimate != nil && q.query.NoHits {
		return q.estimate, err
	}
	return q.planAndFetch(ctx, c, r)
}

// estimateCounts sets q.estimate if there are many matches. Otherwise it lets the search count them all.
func (q *request) estimateCounts(ctx context.Context, c *Client, r *record) error {
	for f := smallestFraction; ; {
		result, err := q.countIn(ctx, c, r, f)
		if err != nil {
			return err
		}
		if f == smallestFraction && result.Total < estimatedMatchesMin {
			q.countsAll = true
			return nil
		}
		counts, used := scaleCounts(result, f), f
		for f > largestFraction && slices.ContainsFunc(counts, func(n int64) bool { return !f.suffices(n) }) {
			f--
		}
		if f == used {
			q.estimate, q.facets, q.ranges = result, nil, nil
			q.query.Facets, q.query.Ranges = nil, nil
			return nil
		}
	}
}

// countIn returns the total, the facets and the ranges of the matches in a fraction.
func (q *request) countIn(ctx context.Context, c *Client, r *record, f fraction) (*query.Result, error) {
	part := *q
	part.fraction, part.countsAll, part.sorts, part.from, part.query.Size = f, true, nil, nil, 0
	if q.text != nil {
		part.indexed = q.frequencies.forIndex(q.text, q.frequencies.documents()/float64(int(1)<<f))
	}
	return part.fetch(ctx, c, r)
}

// scaleCounts turns the counts of a fraction into estimates for all documents, and returns those of values and ranges.
func scaleCounts(result *query.Result, f fraction) (counts []int64) {
	result.Total, result.Exact, result.Approximate = result.Total<<f, false, true
	for i := range result.Facets {
		facet := &result.Facets[i]
		facet.Other <<= f
		for j := range facet.Buckets {
			facet.Buckets[j].Count <<= f
			counts = append(counts, facet.Buckets[j].Count)
		}
	}
	for _, ranges := range result.Ranges {
		for j := range ranges.Counts {
			ranges.Counts[j] <<= f
		}
		counts = append(counts, ranges.Counts...)
	}
	return counts
}
