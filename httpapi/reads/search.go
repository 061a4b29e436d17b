package reads

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// searchRoutes answers searches.
type searchRoutes struct {
	cfg     *route.Config
	journal *journal.Journal
	log     *slog.Logger
	views   *Views
	wait    *waiter
}

type searchOutput struct {
	PositionHeaders
	Body searchBody
}

func (s *searchRoutes) registerSearch(api huma.API) {
	op := route.Get("search-documents", "/v1/views/{view}/search", "documents", "Search a view", 404, 409, 410, 503, 504)
	op.Middlewares = append(op.Middlewares, keepPrivate)
	huma.Register(api, op, s.search)
}

func (s *searchRoutes) search(ctx context.Context, in *searchInput) (*searchOutput, error) {
	return readViewAfter(ctx, s.views, in.View, in.Freshness, 0, func(r *viewReader) (*searchOutput, error) { return s.searchView(ctx, r, in) })
}

func (s *searchRoutes) searchView(ctx context.Context, r *viewReader, in *searchInput) (*searchOutput, error) {
	sink, err := r.searchSink()
	if err != nil {
		return nil, err
	}
	request, err := in.request()
	if err != nil {
		return nil, sinkProblem(ctx, s.log, r.view, sink.Projector, err)
	}
	selection, err := r.selection(in.Fields)
	if err != nil {
		return nil, err
	}
	scope := r.scope().bySearch(request)
	if in.Vectors != "" && r.view.Definition.Embedding() != nil { // without the section, the sink refuses meaning
		if err := s.wait.reachVectors(ctx, sink.Projector, scope, in.Freshness); err != nil {
			return nil, err
		}
	}
	ctx = r.sinkContext(ctx, in.After != "" || in.Cursor != "")
	q := &request.Query
	var pos, shown position
	if in.Cursor == "" {
		pos, err = s.indexPosition(ctx, sink, scope, in.Freshness, q)
		shown = pos
	} else if pos, err = s.cursorPosition(ctx, sink, scope, in, q); err == nil && r.restricted() {
		// A later page of a restricted caller has no point in time, so its index must be as new as a first page's.
		shown, err = s.indexPosition(ctx, sink, scope, Freshness{}, q)
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	var hint query.Hint
	if p := access.FromContext(ctx); p != nil && !p.Restricted() && (p.Has(access.Monitor) || p.Has(access.Operate)) && r.view.Frozen() == nil {
		ctx = query.WithHint(ctx, &hint)
	}
	result, err := r.search(ctx, request, searchBox(s.cfg, r.name()))
	if text := hint.Load(); text != nil {
		if p, failed := errors.AsType[*route.Problem](err); failed {
			p.Detail += "; " + *text
		} else if err == nil {
			result.Notes = append(result.Notes, *text)
		}
	}
	if err != nil {
		return nil, err
	}
	if q.After != 0 {
		sink.recordShown(shown)
	}
	out := &searchOutput{PositionHeaders: pos.headers(), Body: searchAnswer(result, q, selection)}
	entry := func(i int) *DocumentEntry { return &out.Body.Documents[i].DocumentEntry }
	letters, notes, err := r.markOutdated(ctx, sink.Projector, len(result.Hits), entry)
	if err != nil {
		return nil, err
	}
	out.Body.DeadLetters, out.Body.Notes = letters, append(notes, out.Body.Notes...)
	if result.Cursor != "" {
		out.Body.Cursor = encodeSearchCursor(pos, result.Cursor)
	}
	return out, nil
}

// searchBox returns the settings of a view's searches, without an engine.
func searchBox(c *route.Config, view string) searchbox.Box {
	box := searchbox.Box{Embed: c.Embed}
	if c.Tuning != nil {
		box.Tuning = c.Tuning(view)
	}
	return box
}

// indexPosition decides what the index has to reflect, and waits for it. A search without a token sees the index as it
// is, unless that is older than Config.SearchAge.
func (s *searchRoutes) indexPosition(ctx context.Context, sink *SearchSink, scope readScope, fresh Freshness, q *query.Query) (position, error) {
	pos, err := s.wait.reach(ctx, sink.Projector, scope, fresh, 0)
	if err != nil {
		return pos, err
	}
	if fresh.After == "" {
		if shown := sink.shown.Load(); shown != nil && time.Since(shown.at) < s.cfg.SearchAge && shown.offset <= pos.offset {
			earlier := *shown
			earlier.at = earliest(shown.at, pos.at) // it may have been recorded for another tenant
			return earlier, nil
		}
	}
	q.After = pos.offset
	if traitsOf(sink.Projector).checkpointed != nil {
		q.After = pos.written
	} else if q.After == 0 { // the offset is unknown, so require all writes
		q.After = s.journal.Head().Offset
	}
	return pos, nil
}

// cursorPosition returns the position of the first page. Every later page reflects it, too.
func (s *searchRoutes) cursorPosition(ctx context.Context, sink *SearchSink, scope readScope, in *searchInput, q *query.Query) (position, error) {
	pos, inner, err := decodeSearchCursor(in.Cursor)
	if err != nil {
		return pos, route.BadQuery("cursor", in.Cursor, "not a cursor of a search")
	}
	q.Cursor, pos.epoch = inner, s.cfg.Epoch
	if f := traitsOf(sink.Projector).frozen; f != nil {
		pos.asOf, pos.epoch = f.view.At, f.view.Epoch
	}
	if in.After == "" {
		return pos, nil
	}
	token, err := s.cfg.ReadToken(in.After)
	if err != nil {
		return pos, err
	}
	lsn, err := s.wait.resolve(ctx, sink.Projector, token)
	if err != nil {
		return pos, err
	}
	var floor mirror.Progress
	if lsn <= pos.lsn {
		if floor, err = s.wait.floorOf(ctx, sink.Projector, scope, in.Freshness); err != nil {
			return pos, err
		}
	}
	if max(lsn, floor.LSN) > pos.lsn || floor.Offset > pos.offset {
		return pos, route.NewProblem(route.CodeCursorOutdated, "the pages of this cursor reflect %s: begin with the first page to see %s", pos.lsn, in.After)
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
