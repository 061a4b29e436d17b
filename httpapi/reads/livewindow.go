package reads

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// liveWindow is the search whose first page a live query follows.
type liveWindow struct {
	filters []query.Filter
	sorts   []query.Sort
	order   *live.Order
	limit   int // 0: all matches
}

// asksForWindow reports whether a query has sort or limit, unless its parameters are exactly the fields of a lookup.
func asksForWindow(given url.Values, lookups []views.Lookup) bool {
	return (given.Has("sort") || given.Has("limit")) && !slices.ContainsFunc(lookups, func(l views.Lookup) bool {
		return len(l.Fields) == len(given) && !slices.ContainsFunc(l.Fields, func(name string) bool { return !given.Has(name) })
	})
}

// selectWindow selects the first documents of a filter or a lookup. It removes sort and limit from given.
func (q *liveQuery) selectWindow(given url.Values) error {
	r, sort, limit := q.reader, given.Get("sort"), given.Get("limit")
	given.Del("sort")
	given.Del("limit")
	if r.view.Search == nil {
		return route.NewProblem(route.CodeInvalidRequest, `view %s has no search section, which sort and limit need; add "search: {}" to it, or sort in the client`, q.view)
	}
	if err := refuseNotLive(given, r.lookups()); err != nil {
		return err
	}
	if err := q.follow(r.view.Search.Projector); err != nil {
		return err
	}
	q.window = &liveWindow{}
	selected := q.selectMatches(given)
	if selected != nil && !errors.Is(selected, query.ErrBadQuery) {
		return selected
	}
	var problems []string
	for _, err := range []error{selected, q.sortBy(sort), q.window.setLimit(limit)} {
		if err != nil {
			problems = append(problems, route.QueryError(err).Error())
		}
	}
	if len(problems) > 0 {
		return fmt.Errorf("%w: %s", query.ErrBadQuery, strings.Join(problems, "; "))
	}
	return nil
}

// selectMatches sets the filters of the window. Only a search can sort, so a lookup becomes a filter.
func (q *liveQuery) selectMatches(given url.Values) (err error) {
	r, w := q.reader, q.window
	if len(given) == 0 || given.Has("filter") {
		if w.filters, err = query.ParseFilters(given.Get("filter")); err != nil {
			return err
		}
		return q.selectBySearch(w.filters)
	}
	lookup, values, err := lookupOf(r.view.Definition, r.lookups(), given, append([]string{"sort", "limit"}, liveParameters...))
	if err != nil {
		return err
	}
	for i, name := range lookup.Fields {
		w.filters = append(w.filters, query.Filter{Field: name, Op: query.In, Values: values[i : i+1]})
	}
	if err := q.selectBySearch(w.filters); err != nil {
		return err
	}
	for i, name := range lookup.Fields {
		if !lookup.ComparesText(i) || !slices.ContainsFunc(q.filter.Equalities(), func(e live.Equality) bool { return e.Field == name }) {
			return route.BadQuery(name, given.Get(name), "sort needs a search, which may compare this field in another way than the lookup; write the conditions into filter=")
		}
	}
	return nil
}

func (q *liveQuery) sortBy(text string) (err error) {
	w := q.window
	if w.sorts, err = query.ParseSort(text); err != nil {
		return err
	}
	if len(w.sorts) == 0 {
		return errors.New("sort is missing: name the fields that decide which documents are the first, as in sort=-id")
	}
	w.order, err = live.CompileOrder(q.definition, q.reader.searchEngine(), w.sorts, q.reader.sees)
	return err
}

func (w *liveWindow) setLimit(text string) (err error) {
	if text == "" {
		return nil
	}
	if w.limit, err = strconv.Atoi(strings.TrimSpace(text)); err != nil || w.limit < 1 || w.limit > live.MaxDocuments {
		return fmt.Errorf("limit is %.64q, want a whole number from 1 to %d", text, live.MaxDocuments)
	}
	return nil
}

// windowOf returns the window of a query in the form of the hub, or nil if it has none.
func (s *liveRoutes) windowOf(q *liveQuery, resumed uint64) *live.Window {
	if q.window == nil {
		return nil
	}
	return &live.Window{
		Limit: q.window.limit, SortKey: q.window.order.Key, Resumed: resumed,
		Read: func(ctx context.Context, after mirror.Progress, size int) ([]live.Document, bool, error) {
			ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
			defer cancel()
			return q.readWindow(ctx, s.offsetOf(after), size)
		},
	}
}

// readWindow returns up to size of the first matches, and reports whether more may follow. A page can be short although
// more match, because the reader withholds outdated documents.
func (q *liveQuery) readWindow(ctx context.Context, at event.Offset, size int) (first []live.Document, more bool, _ error) {
	page := query.Query{Filters: q.window.filters, Sort: q.window.sorts, SinglePage: size <= live.MaxDocuments, After: at}
	for {
		page.Size = min(size, live.MaxDocuments)
		result, err := q.reader.search(ctx, searchbox.Request{Query: page}, searchbox.Box{})
		if err != nil {
			return nil, false, err
		}
		for _, hit := range result.Hits {
			first = append(first, live.Document{ID: hit.ID, Version: hit.Version, Body: hit.Source})
		}
		if page.SinglePage {
			return first, result.Total > int64(len(first)), nil
		}
		if size, page.Cursor = size-page.Size, result.Cursor; size == 0 || page.Cursor == "" {
			return first, page.Cursor != "", nil
		}
	}
}
