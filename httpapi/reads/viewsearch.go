package reads

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// searchSink returns the sink that answers searches. Its error is a Problem.
func (r *viewReader) searchSink() (*SearchSink, error) {
	if r.view.Search == nil {
		return nil, route.NewProblem(route.CodeReadNotSupported, "view %s has no search section", r.name())
	}
	return r.view.Search, checkSearchable(r.view.Search.Projector)
}

// search runs a query for the caller, and returns only visible documents and fields. It does not wait: the caller sets
// q.After and the timeout. It does not change the filters of q. Its error is a Problem.
func (r *viewReader) search(ctx context.Context, q searchbox.Request, box searchbox.Box) (*searchbox.Answer, error) {
	sink, err := r.searchSink()
	if err != nil {
		return nil, err
	}
	q.Restriction, q.After = r.restriction(), max(q.After, r.claimsOffset())
	gone, err := r.goneTenants(sink.Projector)
	if err != nil {
		return nil, err
	}
	if !gone.exclude(&q.Query) {
		return nil, r.unavailable(reasonTenant)
	}
	q.Pin = slices.Clone(q.Pin)
	for i, id := range q.Pin {
		q.Pin[i] = r.view.Definition.StoredID(id)
	}
	box.Engine = sink.Documents.Search
	if index, ok := sink.Documents.(indexChecker); ok {
		box.Check = index.CheckIndexed
	}
	var result *searchbox.Answer
	q.Filters, err = r.withStoredForms(q.Filters)
	if err = cmp.Or(err, r.refuseDropped(q)); err == nil {
		result, err = readGuarded(ctx, r, sink.Projector, func() (*searchbox.Answer, error) {
			return box.Search(query.WithCaller(ctx, r.caller), q)
		})
	}
	switch {
	case errors.Is(err, query.ErrNotPrepared):
		r.log.Debug("restricted search refused until the view is rebuilt", "view", r.name(), "rule", r.grant.Rule())
		return nil, route.NewProblem(route.CodeUnavailable, "view %s cannot be read now", r.name()).RetryAfter(5 * time.Second)
	case errors.Is(err, searchbox.ErrNoVector), errors.Is(err, query.ErrOtherEmbedding):
		r.log.Debug("search by meaning refused", "view", r.name(), "error", err)
		return nil, route.NewProblem(route.CodeEmbedderUnavailable, "view %s cannot be searched by meaning now, because its embedder gave no vector for the text in time; "+
			"a first page with meaning below 1 falls back to words", r.name()).RetryAfter(time.Second)
	case err != nil:
		return nil, sinkProblem(ctx, r.log, r.view, sink.Projector, err)
	case r.restricted():
		if err = r.admitHits(sink.Projector, result.Hits); err == nil {
			err = r.withholdHits(ctx, sink.Projector, result)
		}
	}
	if err != nil {
		return nil, err
	}
	if result.EmbedderError != nil {
		r.log.Debug("search by meaning used words alone", "view", r.name(), "error", result.EmbedderError)
	}
	return result, nil
}

// refuseDropped returns query.ErrBadQuery if a search uses a dropped column, which documents show as null.
func (r *viewReader) refuseDropped(q searchbox.Request) error {
	if len(r.view.Definition.Aliases()) == 0 {
		return nil
	}
	parts := []*views.View{r.view.Definition}
	if tenants := r.scope().bySearch(q).tenants; tenants != nil {
		parts = nil
		for _, name := range tenants {
			parts = append(parts, r.view.Definition.Tenant(name))
		}
	}
	for _, path := range q.Paths() {
		if r.sees(path) && slices.ContainsFunc(parts, func(v *views.View) bool { return v != nil && v.DroppedColumn(path) != "" }) {
			return fmt.Errorf("%w: %q has no values, because a migration has dropped its column; leave it out", query.ErrBadQuery, path)
		}
	}
	return nil
}

// restriction returns the grant in the form that the search engines apply. It is nil for an unrestricted caller.
func (r *viewReader) restriction() *query.Restriction {
	if !r.restricted() {
		return nil
	}
	return &query.Restriction{Conditions: r.grant.Filters(), Visible: r.grant.Visible, Key: r.grant.Hash()}
}

// withStoredForms returns a copy of filters after addStoredForms. It skips hidden fields, because an error would show
// their type.
func (r *viewReader) withStoredForms(filters []query.Filter) ([]query.Filter, error) {
	visible := func(path string) bool { return !r.restricted() || r.grant.Visible(path) }
	filters = query.ChooseReading(filters, func(path string) bool { return visible(path) && fieldAt(r.view.Definition.Fields(), path) != nil })
	converted := slices.DeleteFunc(query.Leaves(filters...), func(f query.Filter) bool { return !visible(f.Field) })
	err := addStoredForms(r.view.Definition, converted)
	return query.MapLeaves(filters, func(f query.Filter) query.Filter {
		if visible(f.Field) {
			f, converted = converted[0], converted[1:]
		}
		return f
	}), err
}

// admitHits removes the hidden parts of hits. Each engine reads a document from the same snapshot as its index entries.
// So a forbidden hit means that the engine compares differently than the grant, and the total and facets are wrong too.
func (r *viewReader) admitHits(p Projector, hits []query.Hit) error {
	hidden := func(path string) bool { return !r.grant.Visible(path) }
	for i := range hits {
		hit := &hits[i]
		if hit.Source = r.admit(hit.Source); hit.Source == nil && len(p.Status().Paused) > 0 { // another sink has the new type already
			return route.NewProblem(route.CodeViewBuilding, "view %s is being rebuilt after a migration", r.name()).RetryAfter(time.Second)
		} else if hit.Source == nil {
			r.log.Error("search refused: it found a document that the rule forbids", "view", r.name(), "rule", r.grant.Rule(), "id", hit.ID)
			return route.NewProblem(route.CodeInternalError, "view %s cannot be read", r.name())
		}
		maps.DeleteFunc(hit.Highlight, func(path string, _ []string) bool { return hidden(path) })
		hit.Ignored = slices.DeleteFunc(hit.Ignored, hidden)
		slices.Sort(hit.Ignored) // the order of Elasticsearch depends on the hidden paths
	}
	return nil
}
