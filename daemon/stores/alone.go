package stores

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

// soleWriter is the duty of a process that writes a backend and is no node of a cluster.
type soleWriter struct {
	lease atomic.Pointer[cluster.Lease] // nil until Lock
	leave func() error
}

func (w *soleWriter) duty() cluster.Duty {
	if lease := w.lease.Load(); lease != nil {
		return lease.Duty()
	}
	return cluster.ReadOnly()
}

func (w *soleWriter) close() error {
	if w.leave == nil {
		return nil
	}
	return w.leave()
}

// Lock makes this process the only writer of a backend until Close. The error wraps control.ErrLocked if a daemon or
// another command is running. Lock does nothing without a backend, or if the caller of Open has set a fence.
func (s *Stores) Lock(ctx context.Context) error {
	if s.alone == nil || s.alone.leave != nil {
		return nil
	}
	lease, leave, err := cluster.Alone(ctx, s.Backend, processName(s.cfg), s.log)
	if errors.Is(err, control.ErrLocked) && s.cfg.Cluster != nil {
		return fmt.Errorf("%w: a node of the cluster, or another command, is running. This command changes the shared state: "+
			"stop all nodes first, or run it where a node answers at http.listen if the daemon can do its work", control.ErrLocked)
	}
	if err != nil {
		return err
	}
	s.alone.lease.Store(lease)
	s.alone.leave = leave
	return nil
}

// Alone returns the lease that Lock has taken, or nil.
func (s *Stores) Alone() *cluster.Lease {
	if s.alone == nil {
		return nil
	}
	return s.alone.lease.Load()
}
