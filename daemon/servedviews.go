package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// servedViews gives the API the views of the state. It is safe for concurrent use.
type servedViews struct {
	log    *slog.Logger
	stores *stores.Stores
	state  *stateStore
	api    *httpapi.Server // set before serve is called

	swapping sync.Mutex // held while the views of the API are changed
}

// serve makes the API read a view with the present definition and sinks of its projectors, or not at all if it has no
// projector.
func (s *servedViews) serve(name string) {
	s.swapping.Lock() // otherwise an older definition could replace a newer one
	defer s.swapping.Unlock()
	v := s.view(s.state.get().view(name))
	if v == nil {
		s.api.DropView(name)
	} else if err := s.api.PutView(v); err != nil {
		s.log.Error("view not served by its new definition", "view", name, "error", err)
	}
}

// all returns all views as the API reads them.
func (s *servedViews) all() (list []*reads.View) {
	for _, v := range s.state.get().views {
		if served := s.view(v); served != nil {
			list = append(list, served)
		}
	}
	return list
}

// view returns a view with the sinks that readers use, or nil if it has no file, or no projector on this node.
// A view that was added to a sink is read from its other sinks until it has documents there.
func (s *servedViews) view(v deployedView) (served *reads.View) {
	if v.phase() == phaseMissing {
		return nil
	}
	readable := slices.ContainsFunc(v.projectors, hasDocuments)
	for _, p := range v.projectors {
		if readable && p.added && !hasDocuments(p) || !isHeld(p.duty) {
			continue
		}
		now := p.Definition()
		if served == nil {
			served = &reads.View{Definition: now.View, Added: p.added}
		}
		s.stores.Sinks.Find(p.sink).Serve(served, now, p, composeUnlessAhead(s.stores.Mirror, s.state, now.View))
	}
	return served
}

// composeUnlessAhead is composeFor, but refuses while the mirror has rewritten values that the claims do not have yet.
func composeUnlessAhead(m *mirror.Mirror, state *stateStore, v *views.View) cache.Compose {
	compose, compared := composeFor(m, v), callers.ComparedFields(v.Declared())
	return func(ctx context.Context, ids []string) ([]views.Document, event.Offset, error) {
		docs, version, err := compose(ctx, ids) // first, because a rewrite can arrive meanwhile
		if holdsForFields(v, compared, func(v *views.View) bool { return mayBeRewritten(m, state.get(), v) }) {
			return nil, 0, fmt.Errorf("%w: a migration has rewritten a column that a rule reads", query.ErrUnavailable)
		}
		return docs, version, err
	}
}

// composeFor returns a function that composes documents from the mirror if they are missing in the cache. The function
// returns cache.ErrUnavailable while a table of these documents is being loaded.
func composeFor(m *mirror.Mirror, v *views.View) cache.Compose {
	loading := func(ids []string) error {
		for _, s := range tablesOf(v, ids) {
			if !m.Loaded(s.OID) {
				return fmt.Errorf("%w: %s is being loaded", query.ErrUnavailable, s.QualifiedName())
			}
		}
		return nil
	}
	return func(ctx context.Context, ids []string) (docs []views.Document, version event.Offset, err error) {
		if err := loading(ids); err != nil {
			return nil, 0, err
		}
		s, err := m.Snapshot(ctx)
		if err != nil {
			return nil, 0, fmt.Errorf("take a snapshot: %w", err)
		}
		defer func() {
			if closing := s.Close(); err == nil {
				err = closing
			}
		}()
		if err := loading(ids); err != nil { // it may have begun before the snapshot
			return nil, 0, err
		}
		composer := v.Composer()
		composer.SetContext(ctx)
		for _, id := range ids {
			doc := views.Document{ID: id} // an id that is not a key of the view has no document
			if key, err := v.Key(id); err == nil {
				if doc, err = composer.Compose(s, key); err != nil {
					return nil, 0, err
				}
			}
			docs = append(docs, doc)
		}
		return docs, s.Progress().Offset, nil
	}
}

// tablesOf returns the tables that documents are composed from. It leaves out those of other tenants.
func tablesOf(v *views.View, ids []string) (tables []*row.Schema) {
	seen := map[*views.View]bool{}
	for _, id := range ids {
		if part := v.Tenant(v.TenantOf(id)); part != nil && !seen[part] {
			seen[part], tables = true, append(tables, part.Schemas()...)
		}
	}
	return tables
}
