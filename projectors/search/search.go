package search

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// Search answers a query from the live generation. Errors wrap ErrBadQuery, ErrCursorExpired, ErrNotReady or ErrNotPrepared
// where these apply; others are classified like those of writes, or are a *sink.OpenError.
func (s *Store) Search(ctx context.Context, q query.Query) (result *query.Result, err error) {
	search := func(ctx context.Context) error {
		result, err = s.find(ctx, q)
		// The engine may refuse the levels of a few values, if they span more years than fewValues expects.
		tooMany := errors.Is(err, query.ErrTooManyGroups) && q.Grouping != nil && len(q.Grouping.Keys) > 1 && q.Cursor == ""
		if tooMany || errors.Is(err, errManyValues) {
			q.Grouping = new(*q.Grouping)
			q.Grouping.ManyValues = true
			result, err = s.find(ctx, q)
		}
		return err
	}
	err = s.client.searches.Run(ctx, func(ctx context.Context) error {
		return s.client.cfg.Circuit.Search(ctx, s.client.Ping, func() error { return search(ctx) })
	})
	return result, err
}

func (s *Store) find(ctx context.Context, q query.Query) (*query.Result, error) {
	if isOfPostgres(q.Cursor) {
		return nil, fmt.Errorf("%w: the view is served by another sink now", query.ErrCursorExpired)
	}
	if q.Cursor != "" && q.Restriction == nil && q.Step() == typed.AllWords {
		owner, err := s.ofCursor(s, q.Cursor)
		if err != nil {
			return nil, err
		}
		p, err := owner.plan(q)
		if err != nil {
			return nil, err
		}
		result, err := owner.nextPage(ctx, p)
		if errors.Is(err, query.ErrNotReady) {
			return nil, fmt.Errorf("%w: its generation was removed", query.ErrCursorExpired)
		}
		return result, err
	}
	for {
		reader, moves, err := s.reader(ctx, s)
		if err != nil {
			return nil, fmt.Errorf("search %s: %w", s.view, readError(err))
		}
		p, err := reader.plan(q)
		if err != nil {
			return nil, err
		}
		if err := s.Refresh(ctx, q.After); err != nil {
			return nil, err
		}
		check := s.lossCheck(ctx)
		result, err := reader.answer(ctx, p)
		if err == nil && check != nil {
			err = check.afterSearch(ctx)
		}
		// After a promotion in between, the index that was searched may not be the one that was refreshed or checked, or
		// the one that the query was translated for. So neither its result nor its error is valid.
		moved := errors.Is(err, errMoved) || moves != s.visible.moves() && (q.After != 0 || check != nil || !reader.alone())
		if !moved && err == nil {
			return result, nil
		}
		var undone error
		if result != nil && result.Cursor != "" && q.Restriction == nil {
			undone = s.giveUpCursor(ctx, result.Cursor)
		}
		if !moved {
			return nil, cmp.Or(undone, err)
		}
		if ctx.Err() != nil || undone != nil || errors.Is(err, sink.ErrUnanswered) {
			return nil, errors.Join(err, undone, ctx.Err())
		}
	}
}

// answer searches the live generation.
func (s *Store) answer(ctx context.Context, p *plan) (*query.Result, error) {
	inexact := func(f query.PlannedFilter) bool { return !s.ruled.FiltersExactly(f.Field) }
	switch q := &p.Query; {
	case q.Restriction != nil && (s.ruled == nil || slices.ContainsFunc(query.PlannedLeaves(p.Granted...), inexact)):
		return nil, fmt.Errorf("search %s: %w", s.view, query.ErrNotPrepared)
	case q.Nearest != nil:
		return s.nearest(ctx, p)
	case q.Step() == typed.Correct:
		return s.corrections(ctx, p)
	case q.Step() == typed.AnyWord:
		return s.anyWord(ctx, p)
	case q.Restriction != nil:
		return s.restrictedPage(ctx, p)
	}
	return s.firstPage(ctx, p)
}

// firstPage searches the live generation, pinned by a point in time when there may be more pages.
func (s *Store) firstPage(ctx context.Context, p *plan) (*query.Result, error) {
	body := s.pageBody(p, s.tiesByID(p))
	p.addAggregations(body)
	if p.Query.ExactTotal {
		body["track_total_hits"] = true
	}
	if p.Query.SinglePage {
		answer, err := s.search(ctx, body, s.names.alias)
		if err != nil {
			return nil, err
		}
		return answer.result(p)
	}
	pit, err := s.client.openPointInTime(ctx, s.names.alias, s.client.cfg.CursorTTL)
	if err != nil {
		return nil, fmt.Errorf("search %s: %w", s.view, readError(err))
	}
	return s.page(ctx, p, body, cursor{PIT: pit, Query: p.fingerprint(), Definition: s.hash, Orders: p.orderings(), TiesByID: s.tiesByID(p)})
}

// nextPage continues from the query's cursor.
func (s *Store) nextPage(ctx context.Context, p *plan) (*query.Result, error) {
	from, err := decodeCursor(p.Query.Cursor, p)
	if err != nil {
		return nil, err
	}
	if from.Kept != "" {
		if from.After = s.client.longSorts.find(from.Kept); from.After == nil {
			return nil, fmt.Errorf("%w: its sort values are no longer kept", query.ErrCursorExpired)
		}
	}
	if err := s.checkPointInTime(ctx, from.PIT); err != nil {
		return nil, err
	}
	body := s.pageBody(p, from.TiesByID)
	p.addAggregations(body)
	body["search_after"] = from.After
	body["track_total_hits"] = false
	return s.page(ctx, p, body, from)
}

// pageBody returns the parts of the request that all pages of a query have in common.
func (s *Store) pageBody(p *plan, tiesByID bool) object {
	body := object{
		"size":    p.Query.Size,
		"query":   p.queryBody(s.fields),
		"version": true,
		"timeout": duration(s.client.cfg.Timeout),
	}
	if keys := s.totalOrder(p, tiesByID); len(keys) > 0 && !p.Query.NoHits {
		body["sort"] = keys
	}
	if p.Query.Numbered {
		body["from"] = p.Query.Offset
	}
	if p.Query.Highlight && p.Query.Text != "" && !p.Query.NoHits && s.terms == nil {
		body["highlight"] = p.highlightBody(s.fields)
	}
	return body
}

// scored reports whether relevance is a sort key.
func (p *plan) scored() bool {
	for _, s := range p.Sorts {
		if s.On == nil {
			return true
		}
	}
	return len(p.Sorts) == 0 && (p.Query.Text != "" || p.Query.Typed != nil || p.Boost != nil)
}

// page searches in the point in time of at, and closes it after the last page.
func (s *Store) page(ctx context.Context, p *plan, body object, at cursor) (*query.Result, error) {
	c := s.client
	body["pit"] = object{"id": at.PIT, "keep_alive": duration(c.cfg.CursorTTL)}
	answer, err := s.search(ctx, body)
	if err != nil {
		if p.Query.Cursor == "" || !errors.Is(err, sink.ErrUnanswered) { // otherwise the cursor can be used again
			c.release(ctx, at.PIT)
		}
		if p.Query.Cursor == "" && errors.Is(err, query.ErrCursorExpired) { // the index was closed or replaced just now
			err = fmt.Errorf("search %s: %w", s.view, query.ErrUnavailable)
		}
		return nil, err
	}
	before := at.PIT
	if answer.PIT != "" {
		at.PIT = answer.PIT
	}
	hits := answer.Hits.Hits
	if answer.Hits.Total != nil {
		at.Total, at.Relation = answer.Hits.Total.Value, answer.Hits.Total.Relation
	} else {
		answer.Hits.Total = &total{Value: at.Total, Relation: at.Relation}
	}
	result, err := answer.result(p)
	last := err != nil || len(hits) < p.Query.Size || (p.Query.Cursor == "" && result.Exact && result.Total == int64(len(hits)))
	if last {
		c.release(ctx, at.PIT)
		return result, err
	}
	at.After, at.Kept = hits[len(hits)-1].Sort, ""
	if len(at.After) > afterBytesMax {
		at.After, at.Kept = nil, c.longSorts.keep(at.After)
	}
	for _, evicted := range c.cursors.use(s.names.alias, before, at.PIT) {
		c.release(ctx, evicted)
	}
	result.Cursor, err = at.encode()
	return result, err
}

// giveUpCursor closes the point in time of a cursor.
func (s *Store) giveUpCursor(ctx context.Context, text string) error {
	var c cursor
	raw, err := base64Cursor(text)
	if err == nil {
		err = json.Unmarshal(raw, &c)
	}
	if err != nil {
		return fmt.Errorf("decode own cursor: %w", err)
	}
	s.client.release(ctx, c.PIT)
	return nil
}

// search sends a search, and returns an error if the answer is not complete. A search of a point in time names no index.
func (s *Store) search(ctx context.Context, body object, indices ...string) (*searchAnswer, error) {
	answer, err := s.send(ctx, body, indices...)
	if err != nil {
		return nil, fmt.Errorf("search %s: %w", s.view, s.tooManyClauses(err))
	}
	return answer, nil
}

// send is search with the errors of readError.
func (s *Store) send(ctx context.Context, body object, indices ...string) (*searchAnswer, error) {
	var answer searchAnswer
	request := esapi.SearchRequest{Index: indices, Body: jsonBody{body}, AllowPartialSearchResults: new(false)}
	if _, numbered := body["from"]; numbered { // copies of a shard differ in their scores and in their order
		request.Preference = "pages"
	}
	err := s.client.do(ctx, request, &answer)
	if err == nil {
		err = answer.Shards.complete(answer.TimedOut)
	}
	if aggs, _ := body["aggs"].(object); aggs[groupsName] != nil && refusedGroups(err) != nil {
		return nil, refusedGroups(err)
	}
	if err != nil {
		return nil, readError(err)
	}
	return &answer, nil
}

// readError classifies the error of a read, which may be a mistake of the reader.
func readError(err error) error {
	switch status, ok := errors.AsType[*statusError](err); {
	case !ok || status.passes():
	case status.kind == "search_context_missing_exception":
		return fmt.Errorf("%w: %w", query.ErrCursorExpired, err)
	case status.kind == "index_not_found_exception":
		return fmt.Errorf("%w: %w", query.ErrNotReady, err)
	case status.status == http.StatusBadRequest:
		return fmt.Errorf("%w: %w", query.ErrBadQuery, err)
	}
	return classify(err)
}
