package reads

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// liveParameters are the parameters of a live query that do not name a field.
var liveParameters = []string{"filter", "after", "wait"}

// liveRequest is what a client has asked to follow. It is immutable.
type liveRequest struct {
	view       string
	id         string // "" for a list
	query      string // the lookup or the filter, and the window, as the query of a URL
	fresh      Freshness
	credential string
}

// size returns the bytes of the parts that a client can make large.
func (q *liveRequest) size() int { return len(q.id) + len(q.query) + len(q.credential) }

// liveProjector is a Projector whose writes can be followed. A *projectors.Runner is one.
type liveProjector interface {
	Projector
	live.Source
	Definition() projectors.Definition
}

var _ liveProjector = (*projectors.Runner)(nil)

// liveQuery is a request that was checked against a view and a grant.
type liveQuery struct {
	*liveRequest
	reader     *viewReader
	scope      readScope
	projector  liveProjector // of the sink that gives the first result
	definition *views.View   // of that sink's documents
	filter     *live.Filter  // nil: all documents
	window     *liveWindow   // nil without sort
	// read passes each document of the first result to add. The sink has reached the offset.
	read func(ctx context.Context, at event.Offset, add func(live.Document) error) error
}

// newLiveQuery checks a request. Its error is a Problem, or wraps query.ErrBadQuery.
func newLiveQuery(r *viewReader, request *liveRequest) (*liveQuery, error) {
	if r.view.Frozen() != nil {
		return nil, route.NewProblem(route.CodeInvalidRequest, "view %s is as of a moment and never changes; read it without a live query", r.name())
	}
	q := &liveQuery{liveRequest: request, reader: r}
	given, err := url.ParseQuery(request.query)
	switch {
	case err != nil:
	case request.id != "":
		err = q.selectID()
	case asksForWindow(given, r.lookups()):
		err = q.selectWindow(given)
	case len(given) == 0 && r.view.Search != nil, len(given) == 1 && given.Has("filter"):
		err = q.selectByFilter(given.Get("filter"))
	default:
		err = q.selectByLookup(given)
	}
	return q, err
}

// follow sets the projector whose writes the query follows.
func (q *liveQuery) follow(p Projector) error {
	if q.projector = traitsOf(p).live; q.projector == nil {
		return route.NewProblem(route.CodeUnavailable, "view %s does not run in this process, and cannot be followed here", q.view)
	}
	q.definition = q.projector.Definition().View
	return nil
}

func (q *liveQuery) selectID() error {
	q.id = q.reader.view.Definition.StoredID(q.id)
	q.scope = q.reader.scope().byIDs(q.id)
	q.read = func(ctx context.Context, _ event.Offset, add func(live.Document) error) error {
		found, err := q.reader.findIDs(ctx, q.id) // the subscription gets any later spelling
		if err != nil {
			return err
		}
		doc, err := q.reader.get(ctx, found[0])
		if errors.Is(err, query.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		return add(live.Document{ID: found[0], Version: doc.Version, Body: doc.Body})
	}
	return q.follow(q.reader.projector())
}

func (q *liveQuery) selectByLookup(given url.Values) error {
	r := q.reader
	if err := refuseNotLive(given, r.lookups()); err != nil {
		return err
	}
	lookup, values, err := lookupOf(r.view.Definition, r.lookups(), given, liveParameters)
	if err != nil {
		return err
	}
	q.scope = r.scope().byLookup(lookup, values)
	if q.filter, err = live.FilterOfLookup(r.view.Definition, lookup, values); err != nil {
		return err
	}
	q.read = func(ctx context.Context, _ event.Offset, add func(live.Document) error) error {
		for after := ""; ; {
			page, err := r.lookup(ctx, lookup, values, after, live.MaxDocuments)
			if err != nil {
				return err
			}
			for _, doc := range page.Documents {
				if err := add(live.Document{ID: doc.ID, Version: doc.Version, Body: doc.Body}); err != nil {
					return err
				}
			}
			if after = page.Next; after == "" {
				return nil
			}
		}
	}
	return q.follow(r.view.Cache.Projector)
}

// notLive maps the parameters of other reads to the reason why a live query refuses them.
var notLive = map[string]string{
	"q":      "a live query cannot search for words; use filter=",
	"size":   "a live result has no pages; follow its first documents with sort= and limit=",
	"cursor": "a live result has no pages; follow its first documents with sort= and limit=",
	"facets": "a live query has no facets; count in the client",
	"as_of":  "a live query follows the present",
}

// refuseNotLive returns a Problem for the parameters of other reads, unless a lookup has a field of that name. It also
// refuses a filter beside a lookup.
func refuseNotLive(given url.Values, lookups []views.Lookup) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if why := notLive[name]; why != "" && !slices.ContainsFunc(lookups, func(l views.Lookup) bool { return slices.Contains(l.Fields, name) }) {
			return route.BadQuery(name, given.Get(name), "%s", why)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if name != "filter" && given.Has("filter") {
			return route.BadQuery(name, given.Get(name), "is not allowed beside filter=; write all conditions into the filter")
		}
	}
	return nil
}

func (q *liveQuery) selectByFilter(text string) error {
	r := q.reader
	if r.view.Search == nil {
		return route.BadQuery("filter", text, "view %s has no search section, so it has no filters; follow an id or a lookup", q.view)
	}
	filters, err := query.ParseFilters(text)
	if err != nil {
		return err
	}
	return q.selectBySearch(filters)
}

// selectBySearch selects what a search with the filters finds. The view must be searchable.
func (q *liveQuery) selectBySearch(filters []query.Filter) error {
	r := q.reader
	err := q.follow(r.view.Search.Projector)
	if err != nil {
		return err
	}
	q.scope = r.scope().byFilters(filters)
	if q.filter, err = r.liveFilter(q.definition, filters); err != nil {
		return err
	}
	q.read = func(ctx context.Context, at event.Offset, add func(live.Document) error) error {
		q := query.Query{Filters: filters, Size: live.MaxDocuments, SinglePage: true, After: at}
		result, err := r.search(ctx, searchbox.Request{Query: q}, searchbox.Box{})
		if err != nil {
			return err
		}
		if result.Total > live.MaxDocuments {
			return live.ErrTooLarge
		}
		for _, hit := range result.Hits {
			if err := add(live.Document{ID: hit.ID, Version: hit.Version, Body: hit.Source}); err != nil {
				return err
			}
		}
		return nil
	}
	return nil
}

// liveFilter compiles filters so that they select what a search of the reader does.
func (r *viewReader) liveFilter(definition *views.View, filters []query.Filter) (*live.Filter, error) {
	stored, err := r.withStoredForms(filters)
	if err != nil {
		return nil, err
	}
	return live.CompileFilter(definition, r.searchEngine(), stored, r.sees)
}

// searchEngine returns the kind of sink that answers the searches of a searchable view.
func (r *viewReader) searchEngine() live.Engine {
	if r.view.Search.Projector == r.view.Postgres {
		return live.Postgres
	}
	return live.Elasticsearch
}

// sees reports whether the caller may see a field.
func (r *viewReader) sees(path string) bool { return !r.restricted() || r.grant.Visible(path) }

// subscription returns the query in the form of the hub. Every document passes admit.
func (q *liveQuery) subscription() live.Query {
	r, matches := q.reader, q.filter
	equalities, alternatives := r.grantedEqualities()
	var commonID func(string) string
	if q.id != "" && r.view.Definition.HasSpellings() {
		commonID = r.view.Definition.CommonID
	}
	return live.Query{
		ID: q.id, HasID: q.id != "", CommonID: commonID, Equalities: append(equalities, matches.Equalities()...), Alternatives: alternatives, Key: q.key(),
		Select: func(body []byte) []byte {
			if !matches.Matches(body) {
				return nil
			}
			return r.admit(body)
		},
	}
}

// key returns a hash of everything that decides the result, except for the data.
func (q *liveQuery) key() string {
	parts := []string{q.reader.view.Definition.Hash(), q.definition.Hash(), q.id, q.query}
	if q.reader.restricted() {
		// The short hash of the grant is not enough, because queries with equal keys share their documents.
		digest := q.reader.grant.Digest()
		parts = append(parts, string(digest[:]))
		parts = append(parts, q.reader.grant.Hidden(q.reader.view.Definition.Fields())...)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return string(sum[:])
}
