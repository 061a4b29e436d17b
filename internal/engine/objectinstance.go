package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/projectors"
)

// instance is an open object. Its kind sets the fields of the first group; each may be nil.
type instance struct {
	// projector appears in status and metrics. The API replays it, and redrives its dead letters. The engine ends the
	// claim that its name has on the journal when the object is removed.
	projector interface {
		httpapi.Replayer
		httpapi.Redriver
	}
	// tasks run until their context ends, and report their own errors.
	tasks []func(context.Context)
	// retire is called before the instance is stopped. next is nil if it has no successor. After an error the instance
	// keeps running, and retire is called again.
	retire func(ctx context.Context, next *definition) error
	// close releases connections. It is called once: after tasks, replays and redrives have ended, or to end them if they
	// do not stop in time.
	close func() error
	// release frees the resources that a replacement would reuse. The engine calls it after close when it removes the object.
	release func()
	// backlog returns what a removal would delete. It does no I/O.
	backlog func() plan.Backlog
	// value holds the kind's own data, which instancesOf returns.
	value any

	definition *definition
	mu         sync.Mutex
	users      int             // tasks, replays and redrives that are running
	life       context.Context // canceled by cancel
	end        context.CancelCauseFunc
	unused     chan struct{} // closed when life has ended and there is no user
	closing    sync.Once
	closed     chan struct{}
	closeErr   error // set before closed is closed
}

// errObjectChanged ends the work of an instance that is replaced or removed.
var errObjectChanged = errors.New("apply has changed or removed it")

// init prepares an instance that a definition has opened.
func (i *instance) init(def *definition) {
	i.definition, i.unused, i.closed = def, make(chan struct{}), make(chan struct{})
	i.life, i.end = context.WithCancelCause(context.Background())
}

func (i *instance) isStopped() bool { return i.life.Err() != nil }

// use calls work with a context that ends when the instance stops. stop waits for it.
func (i *instance) use(ctx context.Context, work func(context.Context) error) error {
	i.mu.Lock()
	if i.isStopped() {
		i.mu.Unlock()
		return fmt.Errorf("%s: %w", i.definition.Name, errObjectChanged)
	}
	i.users++
	i.mu.Unlock()
	defer func() {
		i.mu.Lock()
		defer i.mu.Unlock()
		if i.users--; i.users == 0 && i.isStopped() {
			close(i.unused)
		}
	}()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(i.life, func() { cancel(errObjectChanged) })()
	return work(ctx)
}

// run runs the tasks until the context ends or the instance stops.
func (i *instance) run(ctx context.Context) error {
	err := i.use(ctx, func(ctx context.Context) error {
		var running sync.WaitGroup
		defer running.Wait()
		for _, task := range i.tasks {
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

// cancel ends the contexts of all work, and refuses new work.
func (i *instance) cancel() {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !i.isStopped() {
		if i.end(errObjectChanged); i.users == 0 {
			close(i.unused)
		}
	}
}

// stop ends all work of the instance and closes it. It waits at most three times for limit. After an error the instance
// may still send or write, so it must not have a successor yet; stop may be called again.
func (i *instance) stop(ctx context.Context, limit time.Duration) error {
	i.cancel()
	within := func(done <-chan struct{}) bool {
		timer := time.NewTimer(limit)
		defer timer.Stop()
		select {
		case <-done:
			return true
		case <-timer.C:
		case <-ctx.Done():
		}
		return false
	}
	if !within(i.unused) && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	go i.shut() // closed connections also end calls that ignore their context
	if !within(i.closed) || !within(i.unused) {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("it did not stop within %v; the daemon carries out the change when it has", limit))
	}
	return nil
}

// shut calls close, unless that was done before.
func (i *instance) shut() {
	first := false
	if i.closing.Do(func() { first = true }); !first {
		return
	}
	defer close(i.closed)
	if i.close != nil {
		i.closeErr = i.close()
	}
}

// closeError returns the error of close, or nil while that has not ended.
func (i *instance) closeError() error {
	select {
	case <-i.closed:
		return i.closeErr
	default:
		return nil
	}
}

// guardedProjector is the projector of an instance for the API. Replays and redrives end when the instance stops, so
// that they never send beside its successor.
type guardedProjector struct{ *instance }

// Status implements httpapi.Replayer.
func (p guardedProjector) Status() projectors.Status { return p.projector.Status() }

// Replay implements httpapi.Replayer.
func (p guardedProjector) Replay(ctx context.Context, what projectors.ReplayRange, progress func(projectors.ReplayResult)) (result projectors.ReplayResult, err error) {
	err = p.use(ctx, func(ctx context.Context) (err error) {
		result, err = p.projector.Replay(ctx, what, progress)
		return err
	})
	return result, err
}

// Redrive implements httpapi.Redriver.
func (p guardedProjector) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	return p.use(ctx, func(ctx context.Context) error { return p.projector.Redrive(ctx, letters) })
}
