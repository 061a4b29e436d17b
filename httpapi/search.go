package httpapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"log/slog"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/projectors/search"
)

// searchRoutes answers searches.
type searchRoutes struct {
	cfg     *Config
	journal *journal.Journal
	log     *slog.Logger
	views   *servedViews
	wait    *waiter
}

type searchInput struct {
	View       string   `path:"view" doc:"Name of the view."`
	Text       string   `query:"q" doc:"Words to search for: all must occur; \"…\" is a phrase, word* a prefix, -word must not occur, | is or."`
	Filter     string   `query:"filter" format:"filter" doc:"Conditions, separated by white space: status:paid,shipped total>=100 -customer.country:NO note:* sku:AB*" example:"status:paid total>=100"`
	Sort       string   `query:"sort" format:"sort" doc:"Fields, separated by commas, - before one for descending order; _score is relevance." example:"-placed_at,id"`
	Facets     []string `query:"facets" format:"name" doc:"Fields whose most frequent values are counted, separated by commas." example:"status,customer.country"`
	FacetSize  int      `query:"facet_size" minimum:"0" doc:"How many values are returned for each field in facets. 0 or none: 10."`
	Size       int      `query:"size" minimum:"0" default:"20" doc:"How many documents a page has. 0: only the total and the facets."`
	Cursor     string   `query:"cursor" format:"cursor" maxLength:"131072" doc:"The cursor that the previous page returned. All other parameters except size and facets must be the same as for that page."`
	SinglePage bool     `query:"single_page" doc:"Only this page is needed. The search is cheaper, and the answer has no cursor."`
	Highlight  bool     `query:"highlight" doc:"Return the fragments in which q was found."`
	ExactTotal bool     `query:"exact_total" doc:"Count all matches, however many."`
	Freshness
}

type searchOutput struct {
	PositionHeaders
	Body searchBody
}

type searchBody struct {
	Total     int64       `json:"total" doc:"How many documents match."`
	Exact     bool        `json:"exact" doc:"Whether total is exact. If not, at least so many documents match."`
	Documents []searchHit `json:"documents"`
	Facets    []facet     `json:"facets,omitempty"`
	Cursor    string      `json:"cursor,omitempty" doc:"For the next page; absent when there is none."`
	Notes     []string    `json:"notes,omitempty" doc:"Parts of the request that may be mistakes, with the likely correction."`
	TookMs    int64       `json:"took_ms" doc:"Time in the search sink, in milliseconds."`
}

type searchHit struct {
	DocumentEntry
	Score      *float64            `json:"score,omitempty" doc:"Relevance, when documents are ordered by it."`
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

func (s *searchRoutes) registerSearch(api huma.API) {
	op := get("search-documents", "/v1/views/{view}/search", "documents", "Search a view", 404, 409, 410, 503, 504)
	op.Middlewares = append(op.Middlewares, keepPrivate)
	huma.Register(api, op, s.search)
}

func (s *searchRoutes) search(ctx context.Context, in *searchInput) (*searchOutput, error) {
	return readView(ctx, s.views, in.View, func(r *viewReader) (*searchOutput, error) { return s.searchView(ctx, r, in) })
}

func (s *searchRoutes) searchView(ctx context.Context, r *viewReader, in *searchInput) (*searchOutput, error) {
	sink, err := r.searchSink()
	if err != nil {
		return nil, err
	}
	q, err := in.query()
	if err != nil {
		return nil, sinkProblem(ctx, s.log, r.view, sink.Projector, err)
	}
	var pos, shown position
	if in.Cursor == "" {
		pos, err = s.indexPosition(ctx, sink, in.Freshness, &q)
		shown = pos
	} else if pos, err = s.cursorPosition(ctx, sink, in, &q); err == nil && r.restricted() {
		// Such a page has no point in time. A cursor must not get an older index than a first page does.
		shown, err = s.indexPosition(ctx, sink, Freshness{}, &q)
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	result, err := r.search(ctx, q)
	if err != nil {
		return nil, err
	}
	if q.After != 0 {
		sink.recordShown(shown)
	}
	out := &searchOutput{PositionHeaders: pos.headers(), Body: searchAnswer(result)}
	if result.Cursor != "" {
		out.Body.Cursor = encodeSearchCursor(pos, result.Cursor)
	}
	return out, nil
}

// query reads the parameters that package search knows.
func (in *searchInput) query() (search.Query, error) {
	q := search.Query{
		Text: in.Text, Facets: in.Facets, FacetSize: in.FacetSize, Size: in.Size, NoHits: in.Size == 0, SinglePage: in.SinglePage,
		Highlight: in.Highlight, ExactTotal: in.ExactTotal,
	}
	var err error
	if q.Filters, err = search.ParseFilters(in.Filter); err != nil {
		return q, err
	}
	q.Sort, err = search.ParseSort(in.Sort)
	return q, err
}

// indexPosition decides what the index has to reflect, and waits for it. A search without a token sees the index as it
// is, unless that is older than Config.SearchAge.
func (s *searchRoutes) indexPosition(ctx context.Context, sink *SearchSink, fresh Freshness, q *search.Query) (position, error) {
	pos, err := s.wait.reach(ctx, sink.Projector, fresh, 0)
	if err != nil {
		return pos, err
	}
	if fresh.After == "" {
		if shown := sink.shown.Load(); shown != nil && time.Since(shown.at) < s.cfg.SearchAge && shown.offset <= pos.offset {
			return *shown, nil
		}
	}
	q.After = pos.offset
	if _, elsewhere := sink.Projector.(Checkpointed); elsewhere {
		q.After = pos.written
	} else if q.After == 0 { // the watermark does not know its offset: show all that was written
		q.After = s.journal.Head().Offset
	}
	return pos, nil
}

// cursorPosition returns the position of the first page. Every later page reflects it, too.
func (s *searchRoutes) cursorPosition(ctx context.Context, sink *SearchSink, in *searchInput, q *search.Query) (position, error) {
	pos, inner, err := decodeSearchCursor(in.Cursor)
	if err != nil {
		return pos, badQuery("cursor", in.Cursor, "not a cursor of a search")
	}
	q.Cursor, pos.epoch = inner, s.cfg.Epoch
	if f, ok := sink.Projector.(*Frozen); ok {
		pos.asOf, pos.epoch = f.record.At, f.record.Epoch
	}
	if in.After == "" {
		return pos, nil
	}
	token, err := s.cfg.token(in.After)
	if err != nil {
		return pos, err
	}
	lsn, err := s.wait.resolve(ctx, sink.Projector, token)
	if err != nil {
		return pos, err
	}
	if lsn > pos.lsn {
		return pos, problem(http.StatusConflict, "the pages of this cursor reflect %s: begin with the first page to see %s", pos.lsn, in.After)
	}
	return pos, nil
}

// recordShown remembers the newest position that the index has shown.
func (k *SearchSink) recordShown(pos position) {
	for {
		old := k.shown.Load()
		if old != nil && old.at.After(pos.at) {
			return
		}
		if k.shown.CompareAndSwap(old, &pos) {
			return
		}
	}
}

// searchCursor is the search sink's cursor with the position that its pages reflect.
type searchCursor struct {
	LSN    pglogrepl.LSN `json:"l"`
	Offset event.Offset  `json:"o"`
	At     int64         `json:"t"` // milliseconds since 1970
	Inner  string        `json:"c"`
}

func encodeSearchCursor(pos position, inner string) string {
	text, _ := json.Marshal(searchCursor{LSN: pos.lsn, Offset: pos.offset, At: pos.at.UnixMilli(), Inner: inner}) // numbers and a string
	return base64.RawURLEncoding.EncodeToString(text)
}

func decodeSearchCursor(text string) (position, string, error) {
	raw, err := decodeBase64(text)
	if err != nil {
		return position{}, "", err
	}
	var c searchCursor
	if err := json.Unmarshal(raw, &c); err != nil {
		return position{}, "", err
	}
	return position{lsn: c.LSN, offset: c.Offset, at: time.UnixMilli(c.At)}, c.Inner, nil
}

func searchAnswer(r *search.Result) searchBody {
	body := searchBody{Total: r.Total, Exact: r.Exact, Notes: r.Notes, TookMs: r.Took.Milliseconds(), Documents: make([]searchHit, len(r.Hits))}
	for i, h := range r.Hits {
		body.Documents[i] = searchHit{
			DocumentEntry: DocumentEntry{ID: h.ID, Version: h.Version, Document: h.Source}, Score: h.Score, Highlight: h.Highlight, NotIndexed: h.Ignored,
		}
	}
	for _, f := range r.Facets {
		values := make([]bucket, len(f.Buckets))
		for i, b := range f.Buckets {
			values[i] = bucket{Value: b.Value, Count: b.Count}
		}
		body.Facets = append(body.Facets, facet{Field: f.Field, Values: values, Other: f.Other})
	}
	return body
}
