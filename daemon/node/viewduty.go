package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/cluster"
)

// viewDuty is the duty of a view as one node sees it. It implements daemon.Duty with the lease that the node has at
// the moment. It is safe for concurrent use.
type viewDuty struct {
	view    string
	lease   atomic.Pointer[cluster.Lease] // the last one; nil before the first
	leaving atomic.Bool                   // the projectors stop, and the lease is then released

	statuses atomic.Pointer[[]projectors.Status] // the last ones of another holder; may be nil
}

// Held implements daemon.Duty.
func (d *viewDuty) Held() bool {
	lease := d.lease.Load()
	return lease != nil && !d.leaving.Load() && !isLost(lease)
}

func isLost(lease *cluster.Lease) bool {
	select {
	case <-lease.Lost():
		return true
	default:
		return false
	}
}

// Tenure implements daemon.Duty.
func (d *viewDuty) Tenure() (ended func() bool) {
	lease := d.lease.Load()
	return func() bool { return !d.Held() || d.lease.Load() != lease }
}

// Term implements sink.Lease.
func (d *viewDuty) Term() uint64 {
	if lease := d.lease.Load(); lease != nil {
		return lease.Term()
	}
	return 1 // a sink refuses it once any holder has worked, whereas it would not check term 0
}

// Confirm implements sink.Lease.
func (d *viewDuty) Confirm(ctx context.Context) error {
	if lease := d.lease.Load(); lease != nil {
		return lease.Confirm(ctx)
	}
	return fmt.Errorf("this node does not run view %s: %w", d.view, cluster.ErrFenced)
}

// Raise implements sink.Lease.
func (d *viewDuty) Raise(ctx context.Context, above uint64) error {
	if lease := d.lease.Load(); lease != nil {
		return lease.Raise(ctx, above)
	}
	return d.Confirm(ctx)
}

// Reported implements daemon.Duty.
func (d *viewDuty) Reported(projector string) (projectors.Status, bool) {
	if list := d.statuses.Load(); list != nil {
		if i := slices.IndexFunc(*list, func(s projectors.Status) bool { return s.Projector == projector }); i >= 0 {
			return (*list)[i], true
		}
	}
	return projectors.Status{}, false
}

// viewDuties has the duties of the views in one role of a node. It is safe for concurrent use; the zero value has none.
type viewDuties struct {
	mu     sync.Mutex
	all    map[string]*viewDuty
	closed bool
}

// of returns the duty of a view.
func (s *viewDuties) of(view string) *viewDuty {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all[view] == nil {
		if s.all == nil {
			s.all = map[string]*viewDuty{}
		}
		s.all[view] = &viewDuty{view: view}
	}
	return s.all[view]
}

// hold gives a duty its lease. After close it reports false, and the caller must release the lease.
func (s *viewDuties) hold(d *viewDuty, lease *cluster.Lease) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		d.lease.Store(lease)
		d.leaving.Store(false)
	}
	return !s.closed
}

// close returns the leases that must be released.
func (s *viewDuties) close() (leases []*cluster.Lease) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, d := range s.all {
		if lease := d.lease.Load(); lease != nil {
			leases = append(leases, lease)
		}
	}
	return leases
}
