package daemon

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// state has what is deployed at one moment, and what is to be deployed. A value is immutable, so its readers need no
// lock. After the start, the steps of reconcile make the next state. Only what ingest finds in the source is added at
// once, because views must be paused before a row of a changed table is stored.
type state struct {
	tables tableSet
	views  []deployedView // in the order in which they were added
	// removed are projectors that are no longer configured and whose documents are still in a sink.
	removed  []plan.Projector
	keepData bool // the last apply asked to keep the documents of removed projectors
	applying bool // an apply is running

	// coming is the target of an apply whose rules are in force, until its views are the wanted ones; else nil.
	coming      *target
	preparation *shared.Preparation // nil unless `apply --prepare` has begun one

	objects []deployedObject // ordered by name
	// config has the settings of the start, and the wanted ones of objects. It is nil until the objects are opened.
	config *config.Config
}

// view returns the view with a name, or one without a definition.
func (s *state) view(name string) deployedView {
	if i := slices.IndexFunc(s.views, func(v deployedView) bool { return v.name == name }); i >= 0 {
		return s.views[i]
	}
	return deployedView{name: name}
}

// filter returns the views for which keep returns true.
func (s *state) filter(keep func(deployedView) bool) (list []deployedView) {
	for _, v := range s.views {
		if keep(v) {
			list = append(list, v)
		}
	}
	return list
}

// wantedViews returns the views that projectors are to follow.
func (s *state) wantedViews() (list []*views.View) {
	for _, v := range s.views {
		if v.wanted != nil {
			list = append(list, v.wanted)
		}
	}
	return list
}

// servedViews returns the definitions of the documents that readers see, one for each projector.
func (s *state) servedViews() (list []*views.View) {
	for _, p := range s.projectors() {
		list = append(list, p.view())
	}
	return list
}

// compiledOf returns the view with a name, or nil.
func compiledOf(list []*views.View, name string) *views.View {
	if i := slices.IndexFunc(list, func(v *views.View) bool { return v.Name() == name }); i >= 0 {
		return list[i]
	}
	return nil
}

// preparedViews returns the prepared definitions that fit their tables.
func (s *state) preparedViews() (list []*views.View) {
	for _, v := range s.filter(func(v deployedView) bool { return v.preparedView() != nil }) {
		list = append(list, v.prepared.view)
	}
	return list
}

// viewsInUse returns the definitions that are served, being built or wanted.
func (s *state) viewsInUse() (list []*views.View) {
	for _, p := range s.projectors() {
		list = append(list, p.view(), p.Configured().View)
	}
	return slices.Concat(list, s.wantedViews(), s.preparedViews())
}

// projectors returns the projectors of all views.
func (s *state) projectors() (list []*runner) {
	for _, v := range s.views {
		list = append(list, v.projectors...)
	}
	return list
}

// standbys returns the standbys of all views.
func (s *state) standbys() (list []*runner) {
	for _, v := range s.views {
		list = append(list, v.standbys...)
	}
	return list
}

// projector returns the projector with a name, or nil.
func (s *state) projector(name string) *runner {
	for _, v := range s.views {
		if i := slices.IndexFunc(v.projectors, func(p *runner) bool { return p.Name() == name }); i >= 0 {
			return v.projectors[i]
		}
	}
	return nil
}

// keepServed replaces each compiled view by the one that readers see or that is prepared, if both make the same
// documents. So a column that has only become wider causes no build.
func (s *state) keepServed(compiled []*views.View) []*views.View {
	list := slices.Clone(compiled)
	for i, v := range list {
		all := s.view(v.Name()).projectors
		if len(all) > 0 && !slices.ContainsFunc(all, func(p *runner) bool { return !v.Continues(p.view()) || !p.view().Same(all[0].view()) }) {
			list[i] = all[0].view()
		} else if prepared := s.view(v.Name()).preparedView(); prepared != nil && v.Continues(prepared) {
			list[i] = prepared
		}
	}
	return list
}

// changeView replaces a view, or adds one. Like the following methods, it may only be called on the argument of a
// function that is passed to update.
func (s *state) changeView(name string, change func(v *deployedView)) {
	s.views = slices.Clone(s.views)
	i := slices.IndexFunc(s.views, func(v deployedView) bool { return v.name == name })
	if i < 0 {
		i, s.views = len(s.views), append(s.views, deployedView{name: name})
	}
	change(&s.views[i])
}

// setUnfit records which tenants the newest compilations could not use.
func (s *state) setUnfit(compiled []*views.View) {
	for _, v := range compiled {
		s.changeView(v.Name(), func(now *deployedView) { now.unfit = v.Unfit() })
	}
}

// removeProjector moves a projector from its view to the removed ones.
func (s *state) removeProjector(p *runner) {
	s.changeView(p.view().Name(), func(v *deployedView) {
		v.projectors = without(v.projectors, p)
	})
	s.dropRemoved(p.Name())
	s.removed = append(s.removed, plan.Describe(p.view(), p.sink))
}

// without returns a copy of a list without a projector.
func without(list []*runner, p *runner) []*runner {
	return slices.DeleteFunc(slices.Clone(list), func(other *runner) bool { return other == p })
}

// dropRemoved forgets a removed projector after it was retired or configured again.
func (s *state) dropRemoved(name string) {
	s.removed = slices.DeleteFunc(slices.Clone(s.removed), func(p plan.Projector) bool { return p.Name == name })
}

// stateStore holds the present state of a deployment. It is safe for concurrent use; the zero value has the empty
// state.
type stateStore struct {
	current atomic.Pointer[state]
	writing sync.Mutex
	changed broadcast.Signal
}

// watch returns the present state, and a channel that is closed when it is replaced.
func (s *stateStore) watch() (*state, <-chan struct{}) {
	changed := s.changed.Next()
	return s.get(), changed
}

// get returns the present state.
func (s *stateStore) get() *state {
	if now := s.current.Load(); now != nil {
		return now
	}
	return &state{}
}

// update replaces the state by a changed copy and returns that. change must replace slices and maps, and not write into
// them.
func (s *stateStore) update(change func(next *state)) *state {
	s.writing.Lock()
	defer s.writing.Unlock()
	next := *s.get()
	change(&next)
	s.current.Store(&next)
	s.changed.Notify()
	return &next
}
