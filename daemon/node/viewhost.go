package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
)

// viewHost runs the views that the leader assigns to a follower, and answers requests for them. It is safe for
// concurrent use.
type viewHost struct {
	*nodeParts
	standby *standby
	duties  viewDuties

	assigned atomic.Pointer[assignments] // the last ones; nil before the first
	changed  broadcast.Signal            // assignments have arrived, or a hostedView has ended
	letters  sync.Map                    // by running view: a control.Store that is fenced by its duty

	mu     sync.Mutex
	hosted map[string]*hostedView
	newest map[uint32]uint32 // by OID: the ID of the newest definition that has arrived
}

func newViewHost(n *nodeParts, s *standby) *viewHost {
	h := &viewHost{nodeParts: n, standby: s, hosted: map[string]*hostedView{}, newest: map[uint32]uint32{}}
	s.Letters.Share(h.lettersOf)
	return h
}

// assign stores the leader's assignments, and returns the state of their views.
func (h *viewHost) assign(a assignments) (hostReport, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch was := h.assigned.Load(); {
	case a.Format > assignmentFormat:
		return hostReport{}, fmt.Errorf("assignments have format %d, and this version reads %d; upgrade this node", a.Format, assignmentFormat)
	case was != nil && (a.Term < was.Term || a.Term == was.Term && a.Number < was.Number):
		return hostReport{}, errors.New("newer assignments have arrived")
	}
	h.assigned.Store(&a)
	h.changed.Notify()
	report := hostReport{Views: map[string]viewReport{}}
	for name, v := range h.hosted {
		report.Views[name] = v.report()
	}
	report.Needs = h.standby.capture.Needs() // after the statuses, so it includes each projector that they show running
	return report, nil
}

// assignment returns the last assignment of a version of a view.
func (h *viewHost) assignment(v viewVersion) (assignment, *assignments, bool) {
	all := h.assigned.Load()
	if i := slices.IndexFunc(all.Views, func(a assignment) bool { return a.Name == v.Name }); i >= 0 && all.Views[i].key() == v.key() {
		return all.Views[i], all, true
	}
	return assignment{}, all, false
}

// run runs the assigned views until ctx ends. Before the first assignment it starts nothing.
func (h *viewHost) run(ctx context.Context) error {
	_, err := broadcast.Await(ctx, func() (*assignments, <-chan struct{}) {
		next := h.changed.Next()
		return h.assigned.Load(), next
	}, func(a *assignments) bool { return a != nil && len(a.Views) > 0 })
	if err != nil {
		return err
	}
	s, claims := h.standby, &hostedClaims{host: h}
	api, err := s.local.NewAPI(ctx, s.capture, h.front, claims.source)
	if err != nil {
		return err
	}
	return s.local.While(func(failed <-chan error) error {
		h.front.SetLocal(api, front.Follower)
		defer h.front.SetLocal(nil, front.Follower)
		return h.hostAll(ctx, failed)
	}, claims.run, api.Run)
}

// hostAll starts and stops a hostedView for each assignment, until ctx ends or a stage fails.
func (h *viewHost) hostAll(ctx context.Context, failed <-chan error) error {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	for {
		changed := h.changed.Next()
		h.mu.Lock()
		for _, v := range h.hosted {
			if _, _, ok := h.assignment(v.viewVersion); !ok {
				v.stop()
			}
		}
		for _, a := range h.assigned.Load().Views {
			if h.hosted[a.Name] != nil {
				continue
			}
			ctx, stop := context.WithCancel(ctx)
			v := &hostedView{viewVersion: a.viewVersion, host: h, stop: stop}
			h.hosted[a.Name] = v
			running.Go(func() {
				v.run(ctx)
				h.mu.Lock()
				defer h.mu.Unlock()
				delete(h.hosted, v.Name)
				h.changed.Notify()
			})
		}
		h.mu.Unlock()
		select {
		case <-changed:
		case err := <-failed:
			return err
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

// onDefinition is called with each new definition of a table before a row of it is stored. It pauses the views of the
// table. They then return to the leader, which decides how they continue.
func (h *viewHost) onDefinition(s *row.Schema) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.newest[s.OID] = max(h.newest[s.OID], s.ID)
	for _, v := range h.hosted {
		v.pauseIfChanged()
	}
}

// lettersOf returns the control store with which the dead letters of a view are written, or nil.
func (h *viewHost) lettersOf(view string) control.Store {
	if store, ok := h.letters.Load(view); ok {
		return store.(control.Store)
	}
	return nil
}
