package reads

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Frozen takes the place of a projector for a view as of a moment. Its position never changes.
type Frozen struct {
	view  *asof.View
	sink  string
	never chan struct{}
}

// NewFrozen returns the View that serves a view as of a moment. As for a live view, Postgres serves only the reads that
// neither Redis nor Elasticsearch serves.
func NewFrozen(v *asof.View) (*View, error) {
	view := &View{Definition: v.Definition}
	for sink, store := range v.Stores {
		p := &Frozen{view: v, sink: sink, never: make(chan struct{})}
		switch store := store.(type) {
		case *cache.Store:
			view.Cache = &CacheSink{Documents: cache.NewReader(store, composeNothing), Projector: p}
		case *search.Store:
			view.Search = &SearchSink{Documents: store, Projector: p}
		case *postgres.Store:
			view.Postgres = p
			if view.Cache == nil && v.Definition.Cache() != nil {
				view.Cache = &CacheSink{Documents: store.Documents(), Projector: p}
			}
			if view.Search == nil && (v.Definition.Search() != nil || v.Definition.Postgres() != nil) {
				view.Search = &SearchSink{Documents: store.Searcher(), Projector: p}
			}
		default:
			return nil, fmt.Errorf("view %s: sink %s cannot be read", v.Name, sink)
		}
	}
	return view, nil
}

// composeNothing composes no documents. The cache asks for those that it does not hold, but all documents of the view were
// written.
func composeNothing(_ context.Context, ids []string) ([]views.Document, event.Offset, error) {
	return make([]views.Document, len(ids)), 0, nil
}

// Frozen returns the Frozen of a view as of a moment, or nil if the view follows the source.
func (v *View) Frozen() *Frozen {
	for _, p := range v.Projectors() {
		if f := traitsOf(p).frozen; f != nil {
			return f
		}
	}
	return nil
}

// Watermark implements Projector.
func (f *Frozen) Watermark() (mirror.Progress, <-chan struct{}) {
	return mirror.Progress{Offset: f.view.Offset, LSN: f.view.LSN}, f.never
}

// Status implements Projector.
func (f *Frozen) Status() projectors.Status {
	return projectors.Status{
		Projector: asof.ProjectorName(f.view.Name, f.sink), View: f.view.Name, Sink: f.sink, Generation: 1, State: projectors.StateFrozen,
		Offset: f.view.Offset, LSN: f.view.LSN, Parked: int(f.view.Parked),
	}
}

// Recheck implements Projector. It does nothing, because a view as of a moment is not made again after its sink has
// lost it.
func (f *Frozen) Recheck() {}

var errFrozen = errors.New("the view is as of a moment")

// Rebuild implements Projector.
func (f *Frozen) Rebuild(context.Context, projectors.Progress) error { return errFrozen }

// Rollback implements Projector.
func (f *Frozen) Rollback(context.Context, projectors.Progress) error { return errFrozen }

// Retire implements Projector.
func (f *Frozen) Retire(context.Context, projectors.Progress) error { return errFrozen }

// Replay implements Projector.
func (f *Frozen) Replay(context.Context, projectors.ReplayRange, func(projectors.ReplayResult)) (projectors.ReplayResult, error) {
	return projectors.ReplayResult{}, errFrozen
}

// refusal returns the problem for an operation that a view as of a moment does not support.
func (f *Frozen) refusal(what string) *route.Problem {
	return route.NewProblem(route.CodeViewFrozen, "view %s shows view %s as of %s, and cannot be %s; make another one under a new name with: lanternist rebuild %s --as-of %s --into NAME",
		f.view.Name, f.view.View, f.view.At, what, f.view.View, f.view.At)
}

// tooOld returns the problem of a request that asks for more than the view will ever reflect.
func (f *Frozen) tooOld(pos position, wanted string) *route.Problem {
	p := route.NewProblem(route.CodeViewFrozen, "view %s shows view %s as of %s, and will never reflect %s; read view %s instead", f.view.Name, f.view.View, f.view.At, wanted, f.view.View)
	p.Wanted, p.Reached = wanted, pos.token()
	return pos.addTo(p)
}

// position returns the position that all answers of the view reflect.
func (f *Frozen) position() position {
	pos := position{lsn: f.view.LSN, offset: f.view.Offset, at: f.view.Made, asOf: f.view.At, epoch: f.view.Epoch}
	if f.view.Last != nil {
		pos.at = f.view.Last.CommitTime
	}
	if m, err := asof.ParseMoment(f.view.At); err == nil && m.LSN == 0 {
		pos.at = m.Time
	}
	return pos
}
