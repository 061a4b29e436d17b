package kind

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/plan"
)

// Instance is an open object. Its kind sets the fields; each may be nil.
type Instance struct {
	// Projector appears in status and metrics. The API replays it, and redrives its dead letters. The daemon ends the
	// claim that its name has on the journal when the object is removed.
	Projector interface {
		reads.Replayer
		reads.Redriver
	}
	// Tasks run until their context ends, and report their own errors.
	Tasks []func(context.Context)
	// Retire is called before the instance is stopped. next is nil if it has no successor. After an error the instance
	// keeps running, and Retire is called again.
	Retire func(ctx context.Context, next *Definition) error
	// Close releases connections. It is called once: after tasks, replays and redrives have ended, or to end them if
	// they do not stop in time.
	Close func() error
	// Release frees the resources that a replacement would reuse. The daemon calls it after Close when it removes
	// the object.
	Release func()
	// Backlog returns what a removal would delete. It does no I/O.
	Backlog func() plan.Backlog
	// Value holds the kind's own data, which State.InstanceValues returns.
	Value any
}

// Handle is the daemon's side of an instance: it runs the work of the instance, and stops it. It is safe for concurrent
// use.
type Handle struct {
	*Instance
	Definition *Definition

	mu       sync.Mutex
	users    int             // tasks, replays and redrives that are running
	life     context.Context // canceled by Cancel
	end      context.CancelCauseFunc
	unused   chan struct{} // closed when life has ended and there is no user
	closing  sync.Once
	closed   chan struct{}
	closeErr error // set before closed is closed
}

// errObjectChanged ends the work of an instance that is replaced or removed.
var errObjectChanged = errors.New("apply has changed or removed it")

// NewHandle returns the handle of an instance that a definition has opened.
func NewHandle(def *Definition, opened *Instance) *Handle {
	h := &Handle{Instance: opened, Definition: def, unused: make(chan struct{}), closed: make(chan struct{})}
	h.life, h.end = context.WithCancelCause(context.Background())
	return h
}

// IsStopped reports whether the instance refuses new work.
func (h *Handle) IsStopped() bool { return h.life.Err() != nil }

// Use calls work with a context that ends when the instance stops. Stop waits for it.
func (h *Handle) Use(ctx context.Context, work func(context.Context) error) error {
	h.mu.Lock()
	if h.IsStopped() {
		h.mu.Unlock()
		return fmt.Errorf("%s: %w", h.Definition.Name, errObjectChanged)
	}
	h.users++
	h.mu.Unlock()
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.users--; h.users == 0 && h.IsStopped() {
			close(h.unused)
		}
	}()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(h.life, func() { cancel(errObjectChanged) })()
	return work(ctx)
}

// Run runs the tasks until the context ends or the instance stops.
func (h *Handle) Run(ctx context.Context) error {
	err := h.Use(ctx, func(ctx context.Context) error {
		var running sync.WaitGroup
		defer running.Wait()
		for _, task := range h.Tasks {
			running.Go(func() { task(ctx) })
		}
		<-ctx.Done() // a task that has ended after a fatal error must not start again
		return nil
	})
	if errors.Is(err, errObjectChanged) {
		return nil
	}
	return err
}

// Cancel ends the contexts of all work, and refuses new work.
func (h *Handle) Cancel() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.IsStopped() {
		if h.end(errObjectChanged); h.users == 0 {
			close(h.unused)
		}
	}
}

// Stop ends all work of the instance and closes it. It waits at most three times for limit. After an error the instance
// may still send or write, so it must not have a successor yet; Stop may be called again.
func (h *Handle) Stop(ctx context.Context, limit time.Duration) error {
	h.Cancel()
	within := func(done <-chan struct{}) bool {
		select {
		case <-done:
			return true
		case <-time.After(limit):
		case <-ctx.Done():
		}
		return false
	}
	if !within(h.unused) && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	go h.Shut() // closed connections also end calls that ignore their context
	if !within(h.closed) || !within(h.unused) {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("it did not stop within %v; the daemon carries out the change when it has", limit))
	}
	return nil
}

// Shut calls Close, unless that was done before.
func (h *Handle) Shut() {
	first := false
	if h.closing.Do(func() { first = true }); !first {
		return
	}
	defer close(h.closed)
	if h.Close != nil {
		h.closeErr = h.Close()
	}
}

// CloseError returns the error of Close, or nil while that has not ended.
func (h *Handle) CloseError() error {
	select {
	case <-h.closed:
		return h.closeErr
	default:
		return nil
	}
}

// GuardedProjector is the projector of an instance for the API. Replays and redrives end when the instance stops, so
// that they never send beside its successor.
type GuardedProjector struct{ *Handle }

// Status implements reads.Replayer.
func (p GuardedProjector) Status() projectors.Status { return p.Projector.Status() }

// Replay implements reads.Replayer.
func (p GuardedProjector) Replay(ctx context.Context, what projectors.ReplayRange, progress func(projectors.ReplayResult)) (result projectors.ReplayResult, err error) {
	err = p.Use(ctx, func(ctx context.Context) (err error) {
		result, err = p.Projector.Replay(ctx, what, progress)
		return err
	})
	return result, err
}

// Redrive implements reads.Redriver.
func (p GuardedProjector) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	return p.Use(ctx, func(ctx context.Context) error { return p.Projector.Redrive(ctx, letters) })
}
