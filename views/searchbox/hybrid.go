package searchbox

import (
	"context"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// listedMax is the length of the longest mixed list.
const listedMax = 2 * query.ListSize

// hybridPage returns a page of the nearest documents and, if Share is below 1, of all matches of the words.
//
// Within the list, a cursor is an offset, because every write can change the mixed scores. Offsets end at
// query.WindowMax, so the cursor of the engine takes over behind the list.
func (s *steps) hybridPage(ctx context.Context, l list, from cursor) (*Answer, error) {
	q := s.query(typed.AllWords)
	if q.List = l.entries; s.Share < 1 {
		q.Union = &query.Union{IDs: l.nearest}
	}
	page := s.pageByOffset
	leavesList := from.Offset >= 0 && from.Offset <= listedMax && from.Offset+q.PageSize() > len(l.entries)
	if from.Inner != "" || q.Union != nil && s.wantsCursor() && leavesList {
		page = s.pageByCursor
	}
	result, err := page(ctx, q, from)
	if err == nil {
		err = s.addSimilarities(ctx, l, result.Hits)
	}
	if err != nil {
		return nil, err
	}
	return &Answer{Result: result, Matched: Hybrid, list: l}, nil
}

func (s *steps) wantsCursor() bool { return !s.SinglePage && !s.Numbered && !s.NoHits }

// pageByCursor continues from the cursor of the engine. To get the first one, it also reads the hits before the offset.
func (s *steps) pageByCursor(ctx context.Context, q query.Query, from cursor) (*query.Result, error) {
	skipped := 0
	if q.Cursor = from.Inner; q.Cursor == "" {
		skipped = from.Offset
		q.Enlarge(skipped)
	}
	result, err := s.Engine(ctx, q)
	if err != nil {
		return nil, err
	}
	if result.Hits = result.Hits[min(skipped, len(result.Hits)):]; result.Cursor != "" {
		result.Cursor = s.encode(cursor{Matched: Hybrid, Inner: result.Cursor})
	}
	return result, nil
}

func (s *steps) pageByOffset(ctx context.Context, q query.Query, from cursor) (*query.Result, error) {
	q.Numbered, q.Offset = true, from.Offset
	hits, err := s.listedHits(ctx, q)
	if err != nil {
		return nil, err
	}
	if hits != nil {
		q.NoHits, q.Numbered, q.Offset = true, false, 0
	}
	result, err := s.Engine(ctx, q)
	if err != nil {
		return nil, err
	}
	result.Hits = append(result.Hits, hits...)
	if end := from.Offset + len(result.Hits); len(result.Hits) > 0 && int64(end) < result.Total && s.wantsCursor() {
		result.Cursor = s.encode(cursor{Matched: Hybrid, Offset: end})
	}
	return result, nil
}

// listedHits returns the hits of a page by relevance if the list fills it, and otherwise nil. The other matches then
// need only be counted, which takes far less time than to score them.
func (s *steps) listedHits(ctx context.Context, q query.Query) ([]query.Hit, error) {
	if q.Union == nil || q.NoHits || len(q.Sort) > 0 || q.Offset+q.PageSize() > len(q.List) {
		return nil, nil
	}
	q.Union, q.Facets, q.Stats, q.Ranges, q.Grouping = &query.Union{IDs: q.Union.IDs, OnlyListed: true}, nil, nil, nil, nil
	result, err := s.Engine(ctx, q)
	if err != nil || len(result.Hits) < q.PageSize() || scoreOf(result.Hits[q.PageSize()-1]) < query.UnlistedScoreMax {
		return nil, err
	}
	return result.Hits, nil
}
