package searchbox

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views/query"
)

// listChosen adds the values that filters have chosen to the facets that lack them. A sample can miss a rare value, so
// another search counts them exactly.
func (b *Box) listChosen(ctx context.Context, r Request, answer *Answer) error {
	for i := range answer.Facets {
		facet := &answer.Facets[i]
		missing := missingValues(r.Filters, facet)
		if len(missing) == 0 || facet.Other == 0 && !answer.Approximate {
			continue
		}
		narrow := r.summariesOf(facet.Field)
		if !r.countsApart(facet.Field) {
			narrow.Filters = r.Filters
		}
		if len(query.Leaves(narrow.Filters...)) < query.FiltersMax {
			narrow.Filters = append(slices.Clip(narrow.Filters), query.Filter{Field: facet.Field, Values: missing})
		}
		narrow.Facets, narrow.FacetSize, narrow.Stats, narrow.Distinct, narrow.Ranges, narrow.Approximate = []string{facet.Field}, query.FacetSizeMax, nil, nil, nil, false
		found, err := b.widen(ctx, narrow, answer)
		if err != nil {
			return err
		}
		for _, value := range missing {
			bucket, ok := bucketOf(value, found.Facets[0].Buckets)
			if ok && !slices.ContainsFunc(facet.Buckets, func(b query.Bucket) bool { return textOf(b) == textOf(bucket) }) {
				facet.Buckets, facet.Other = append(facet.Buckets, bucket), max(0, facet.Other-bucket.Count)
			}
		}
	}
	return nil
}

// missingValues returns the values that filters want in the field of a facet, and that the facet does not list.
func missingValues(filters []query.Filter, facet *query.Facet) (missing []string) {
	listed := map[string]bool{}
	for _, bucket := range facet.Buckets {
		listed[textOf(bucket)] = true
	}
	for _, f := range query.Leaves(filters...) {
		if f.Op == query.In && !f.Not && query.SameField(f.Field, facet.Field) {
			missing = append(missing, slices.DeleteFunc(slices.Clone(f.Values), func(value string) bool { return listed[value] })...)
		}
	}
	return missing[:min(len(missing), query.FilterValuesMax)]
}

// bucketOf finds the value of a filter. It prefers the same spelling.
func bucketOf(value string, buckets []query.Bucket) (query.Bucket, bool) {
	i := slices.IndexFunc(buckets, func(b query.Bucket) bool { return textOf(b) == value })
	if i < 0 {
		usual := usualSpelling(value)
		i = slices.IndexFunc(buckets, func(b query.Bucket) bool { return usualSpelling(textOf(b)) == usual })
	}
	if i < 0 {
		return query.Bucket{}, false
	}
	return buckets[i], true
}

// usualSpelling returns one text for all spellings of a number, a time or a UUID.
func usualSpelling(value string) string {
	if number, err := strconv.ParseFloat(value, 64); err == nil {
		return strconv.FormatFloat(number, 'g', -1, 64)
	}
	if period, err := query.ParseDate(value); err == nil {
		return period.From.UTC().String()
	}
	return strings.ToLower(value)
}

// textOf returns the value of a bucket as a filter has it.
func textOf(bucket query.Bucket) string { return string(jsonscan.Text(bucket.Value)) }
