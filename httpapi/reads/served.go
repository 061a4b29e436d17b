package reads

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/store/mirror"
)

// Views finds views and projectors by name. It is safe for concurrent use.
type Views struct {
	mu      sync.Mutex              // held while the list is replaced
	list    atomic.Pointer[[]*View] // is replaced, and never modified
	streams func() []Replayer       // returns the projectors of events; may be nil
	changed broadcast.Signal        // notified when a view is added, replaced or removed

	cfg    *route.Config
	clock  *sourceClock    // nil in a reader of the sinks
	mirror *mirror.Mirror  // nil in a reader of the sinks
	ending context.Context // as in Parts; nil in a reader of the sinks
	log    *slog.Logger
	warned sync.Map // when each refusal of restricted reads was last logged

	sourceLag func() float64 // as in Parts

	decisions decisions
	claims    *rules.ClaimsStore // nil without Parts.Claims
	wait      *waiter            // set with claims

	node      Holders                 // nil without a cluster
	elsewhere func(name string) *View // finds a view that runs in another process; may be nil
}

// isEnding reports whether the server has begun to stop.
func (s *Views) isEnding() bool { return s.ending != nil && s.ending.Err() != nil }

// All returns the views in the order in which they were added.
func (s *Views) All() []*View {
	if list := s.list.Load(); list != nil {
		return *list
	}
	return nil
}

// Put adds a view, or replaces the one of the same name.
func (s *Views) Put(v *View) error {
	if v.Cache == nil && v.Search == nil {
		return fmt.Errorf("http: view %s is in no sink", v.Name())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	list := slices.Clone(s.All())
	if i := slices.IndexFunc(list, func(other *View) bool { return other.Name() == v.Name() }); i >= 0 {
		list[i] = v
	} else {
		list = append(list, v)
	}
	s.replace(list)
	return nil
}

// Drop removes a view. Requests that already have the view are still answered.
func (s *Views) Drop(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := slices.DeleteFunc(slices.Clone(s.All()), func(v *View) bool { return v.Name() == name })
	s.replace(list)
}

// replace publishes a list. The caller holds mu.
func (s *Views) replace(list []*View) {
	s.list.Store(&list)
	s.changed.Notify()
}

// Get returns the view of a name, or nil.
func (s *Views) Get(name string) *View {
	v := s.Own(name)
	if v == nil && s.elsewhere != nil {
		return s.elsewhere(name)
	}
	return v
}

// Own is like get, without the views that run in another process.
func (s *Views) Own(name string) *View {
	for _, v := range s.All() {
		if v.Name() == name {
			return v
		}
	}
	return nil
}

// Find returns the view of a name for an operator. Documents are read through open. Its error is a Problem.
func (s *Views) Find(name string) (*View, error) {
	if v := s.Get(name); v != nil {
		return v, nil
	}
	return nil, s.noView(name, func(string) bool { return true })
}

// noView returns the problem of an unknown view. It names the views for which shown returns true.
func (s *Views) noView(name string, shown func(view string) bool) *route.Problem {
	names := []string{}
	for _, v := range s.All() {
		if shown(v.Name()) {
			names = append(names, v.Name())
		}
	}
	return route.NewProblem(route.CodeViewNotFound, "there is no view %q; there are %q", name, names)
}

// Following returns a view that follows the source. It refuses a view as of a moment. what names the refused operation
// in the error, such as "rebuilt".
func (s *Views) Following(name, what string) (*View, error) {
	v, err := s.Find(name)
	if err != nil {
		return nil, err
	}
	if f := v.Frozen(); f != nil {
		return nil, f.refusal(what)
	}
	return v, nil
}

// Projectors returns the projectors of events, and those of the views that follow the source.
func (s *Views) Projectors() []Replayer {
	var all []Replayer
	for _, v := range s.All() {
		if v.Frozen() != nil {
			continue
		}
		for _, p := range v.Projectors() {
			all = append(all, p)
		}
	}
	if s.streams != nil {
		all = append(all, s.streams()...)
	}
	return all
}

// Projector returns the projector of a name. Its error is a Problem.
func (s *Views) Projector(name string) (Replayer, error) {
	var names []string
	for _, p := range s.Projectors() {
		other := p.Status().Projector
		if other == name {
			return p, nil
		}
		names = append(names, other)
	}
	for _, v := range s.All() {
		for _, p := range v.Projectors() {
			if f := traitsOf(p).frozen; f != nil && f.Status().Projector == name {
				return nil, f.refusal("given events")
			}
		}
	}
	slices.Sort(names)
	return nil, route.NewProblem(route.CodeNotFound, "there is no projector %q; there are %q", name, slices.Compact(names))
}

// Statuses returns the states of all projectors, ordered by name.
func (s *Views) Statuses() []wire.ProjectorStatus {
	all := []wire.ProjectorStatus{}
	for _, p := range s.Projectors() {
		status := p.Status()
		if s.sourceLag != nil {
			status.LagSeconds = max(status.LagSeconds, s.sourceLag())
		}
		all = append(all, wire.ProjectorStatus{Status: status, LSN: status.LSN.String()})
	}
	wire.SortProjectors(all)
	return all
}

// Frozen returns the states of the views as of moments.
func (s *Views) Frozen() []wire.FrozenStatus {
	all := []wire.FrozenStatus{}
	for _, v := range s.All() {
		if f := v.Frozen(); f != nil {
			all = append(all, wire.FrozenStatusOf(&f.view.Record))
		}
	}
	return all
}
