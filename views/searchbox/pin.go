package searchbox

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views/query"
)

// pinsMax is how many ids Request.Pin may have.
const pinsMax = 100

// withPins answers a request that has pins. One search finds the pinned documents that pass the filters, and a second
// finds the other hits. A third computes the summaries, on which pins have no effect.
func (b *Box) withPins(ctx context.Context, r Request) (*Answer, error) {
	begins := !r.NoHits && r.Cursor == ""
	if len(r.Pin) > pinsMax || begins && !r.Numbered && !r.SinglePage && len(r.Pin) >= r.Size { // the cursor needs a hit that is not pinned
		return nil, fmt.Errorf("%w: pin has %d ids; it may have at most %d, and without page fewer than size", query.ErrBadQuery, len(r.Pin), pinsMax)
	}
	pins, err := b.Engine(ctx, query.Query{
		Filters: append(slices.Clip(r.Filters), query.Filter{Field: query.IDField, Values: r.Pin}), Zone: r.Zone, Near: r.Near,
		Restriction: r.Restriction, After: r.After, OnlyMatching: r.OnlyMatching, Size: len(r.Pin), SinglePage: true,
	})
	if err != nil {
		return nil, err
	}
	others := r
	others.Filters = append(slices.Clip(r.Filters), query.Filter{Field: query.IDField, Values: r.Pin, Not: true})
	others.Facets, others.Stats, others.Distinct, others.Ranges, others.Grouping = nil, nil, nil, nil, nil
	slices.SortFunc(pins.Hits, func(a, b query.Hit) int { return slices.Index(r.Pin, a.ID) - slices.Index(r.Pin, b.ID) })
	var shown []query.Hit
	if n := len(pins.Hits); begins && r.Offset < query.WindowMax { // a later page is refused
		shown = pins.Hits[min(r.Offset, n):min(r.Offset+r.Size, n)]
		others.Offset, others.Size, others.NoHits = max(0, r.Offset-n), r.Size-len(shown), r.Size == len(shown)
	}
	answer, err := b.find(ctx, others)
	if err != nil {
		return nil, err
	}
	answer.Total, answer.Hits = answer.Total+int64(len(pins.Hits)), append(shown, answer.Hits...)
	if !r.HasSummaries() {
		return answer, nil
	}
	summaries := r.counting()
	summaries.Grouping = r.Grouping
	counted, err := b.widen(ctx, summaries, answer)
	if err == nil {
		answer.Facets, answer.Stats, answer.Ranges, answer.Grouped = counted.Facets, counted.Stats, counted.Ranges, counted.Grouped
		answer.Approximate = answer.Approximate || counted.Approximate
	}
	return answer, err
}
