package httpapi

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/store/mirror"
)

// servedViews finds views and projectors by name. It is safe for concurrent use.
type servedViews struct {
	mu      sync.Mutex              // held while the list is replaced
	list    atomic.Pointer[[]*View] // is replaced, and never modified
	streams func() []Replayer       // returns the projectors of events; may be nil
	changed broadcast.Signal        // notified when a view is added, replaced or removed

	cfg    *Config
	clock  *sourceClock    // nil in a reader of the sinks
	mirror *mirror.Mirror  // nil in a reader of the sinks
	ending context.Context // as in Server; nil in a reader of the sinks
	log    *slog.Logger
	warned sync.Map // when each refusal of restricted reads was last logged

	sourceLag func() float64 // see Server.SourceLag; nil without a source

	decisions decisions
	claims    *rules.ClaimsStore // nil without Parts.Claims
	wait      *waiter            // set with claims

	node      Holders                 // nil without a cluster
	elsewhere func(name string) *View // finds a view that runs in another process; may be nil
}

// isEnding reports whether the server has begun to stop.
func (s *servedViews) isEnding() bool { return s.ending != nil && s.ending.Err() != nil }

// all returns the views in the order in which they were added.
func (s *servedViews) all() []*View {
	if list := s.list.Load(); list != nil {
		return *list
	}
	return nil
}

// put adds a view, or replaces the one of the same name.
func (s *servedViews) put(v *View) error {
	if v.Cache == nil && v.Search == nil {
		return fmt.Errorf("http: view %s is in no sink", v.name())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	list := slices.Clone(s.all())
	if i := slices.IndexFunc(list, func(other *View) bool { return other.name() == v.name() }); i >= 0 {
		list[i] = v
	} else {
		list = append(list, v)
	}
	s.replace(list)
	return nil
}

// drop removes a view. Requests that already have the view are still answered.
func (s *servedViews) drop(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := slices.DeleteFunc(slices.Clone(s.all()), func(v *View) bool { return v.name() == name })
	s.replace(list)
}

// replace publishes a list. The caller holds mu.
func (s *servedViews) replace(list []*View) {
	s.list.Store(&list)
	s.changed.Notify()
}

// get returns the view of a name, or nil.
func (s *servedViews) get(name string) *View {
	v := s.own(name)
	if v == nil && s.elsewhere != nil {
		return s.elsewhere(name)
	}
	return v
}

// own is like get, without the views that run in another process.
func (s *servedViews) own(name string) *View {
	for _, v := range s.all() {
		if v.name() == name {
			return v
		}
	}
	return nil
}

// find returns the view of a name for an operator. Documents are read through open. Its error is a Problem.
func (s *servedViews) find(name string) (*View, error) {
	if v := s.get(name); v != nil {
		return v, nil
	}
	return nil, s.noView(name, func(string) bool { return true })
}

// noView returns the problem of an unknown view. It names the views for which shown returns true.
func (s *servedViews) noView(name string, shown func(view string) bool) *Problem {
	names := []string{}
	for _, v := range s.all() {
		if shown(v.name()) {
			names = append(names, v.name())
		}
	}
	return problem(codeViewNotFound, "there is no view %q; there are %q", name, names)
}

// following returns a view that follows the source. It refuses a view as of a moment. what names the refused operation
// in the error, such as "rebuilt".
func (s *servedViews) following(name, what string) (*View, error) {
	v, err := s.find(name)
	if err != nil {
		return nil, err
	}
	if f := v.frozen(); f != nil {
		return nil, f.refusal(what)
	}
	return v, nil
}

// projectors returns the projectors of events, and those of the views that follow the source.
func (s *servedViews) projectors() []Replayer {
	var all []Replayer
	for _, v := range s.all() {
		if v.frozen() != nil {
			continue
		}
		for _, p := range v.projectors() {
			all = append(all, p)
		}
	}
	if s.streams != nil {
		all = append(all, s.streams()...)
	}
	return all
}

// projector returns the projector of a name. Its error is a Problem.
func (s *servedViews) projector(name string) (Replayer, error) {
	var names []string
	for _, p := range s.projectors() {
		other := p.Status().Projector
		if other == name {
			return p, nil
		}
		names = append(names, other)
	}
	for _, v := range s.all() {
		for _, p := range v.projectors() {
			if f := traitsOf(p).frozen; f != nil && f.Status().Projector == name {
				return nil, f.refusal("given events")
			}
		}
	}
	slices.Sort(names)
	return nil, problem(codeNotFound, "there is no projector %q; there are %q", name, slices.Compact(names))
}

// statuses returns the states of all projectors, ordered by name.
func (s *servedViews) statuses() []ProjectorStatus {
	all := []ProjectorStatus{}
	for _, p := range s.projectors() {
		status := p.Status()
		if s.sourceLag != nil {
			status.LagSeconds = max(status.LagSeconds, s.sourceLag())
		}
		all = append(all, ProjectorStatus{Status: status, LSN: status.LSN.String()})
	}
	sortProjectors(all)
	return all
}

// frozen returns the states of the views as of moments.
func (s *servedViews) frozen() []FrozenStatus {
	all := []FrozenStatus{}
	for _, v := range s.all() {
		if f := v.frozen(); f != nil {
			all = append(all, FrozenStatusOf(&f.view.Record))
		}
	}
	return all
}
