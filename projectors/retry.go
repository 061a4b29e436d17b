package projectors

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
)

// repeatable reports whether an operation that failed with err is repeated unchanged.
func repeatable(err error) bool {
	return sink.Class(err) == sink.Transient && !errors.Is(err, sink.ErrLost)
}

// repetitions counts the operations that are being retried, and records since when and why, for Status. It logs the
// beginning and the end of the retries once, however many workers wait.
type repetitions struct {
	log *slog.Logger

	mu     sync.Mutex
	stuck  int
	since  time.Time
	reason error
}

func (t *repetitions) enter(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reason = err
	if t.stuck++; t.stuck == 1 {
		t.since = time.Now()
		t.log.Warn("retrying", "error", err)
	}
}

func (t *repetitions) update(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reason = err
}

func (t *repetitions) leave() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stuck--; t.stuck == 0 {
		t.log.Info("retrying ended", "after", time.Since(t.since).Round(time.Millisecond), "reason", t.reason)
		t.since, t.reason = time.Time{}, nil
	}
}

// state returns since when operations have been repeated, and the newest reason. The reason is nil if nothing is being
// repeated.
func (t *repetitions) state() (time.Time, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.since, t.reason
}

// repetition is an operation that may have to be repeated. It is not safe for concurrent use.
type repetition struct {
	projector *projector
	waits     backoff.Backoff
	since     time.Time // of the first failure in a row; zero when the last attempt succeeded
}

func (p *projector) repetition() *repetition {
	return &repetition{projector: p, waits: backoff.New(p.cfg.Backoff)}
}

// wait records the failure of an attempt and waits before the next one.
func (p *repetition) wait(ctx context.Context, err error) error {
	p.failed(err)
	return p.waits.Wait(ctx)
}

// failed records the failure of an attempt.
func (p *repetition) failed(err error) {
	p.projector.counters.retries.Add(1)
	p.stuck(err)
}

// stuck records that the operation cannot be done now.
func (p *repetition) stuck(err error) {
	if p.since.IsZero() {
		p.since = time.Now()
		p.projector.repetitions.enter(err)
	} else {
		p.projector.repetitions.update(err)
	}
}

// over records that the operation succeeded or was given up. It may be called at any time.
func (p *repetition) over() {
	if p.since.IsZero() {
		return
	}
	p.since = time.Time{}
	p.waits.Reset()
	p.projector.repetitions.leave()
}

// repeat calls do until it succeeds, for as long as its errors are transient. It returns any other error, prefixed with
// operation. If the context ends, it returns the context's cause.
func (p *projector) repeat(ctx context.Context, operation string, do func() error) error {
	attempts := p.repetition()
	defer attempts.over()
	for {
		err := do()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		err = fmt.Errorf("%s: %w", operation, err)
		if !repeatable(err) {
			return err
		}
		if err := attempts.wait(ctx, err); err != nil {
			return err
		}
	}
}

// ask calls repeat for an operation of the sink, and waits while the sink's circuit is open.
func (p *projector) ask(ctx context.Context, operation string, do func() error) error {
	return p.whileBlocked(ctx, func() error { return p.askUnlessBlocked(ctx, operation, do) })
}

// askUnlessBlocked is like ask, but returns ErrBlocked instead of repeating the operation.
func (p *projector) askUnlessBlocked(ctx context.Context, operation string, do func() error) error {
	attempts := p.repetition()
	defer attempts.over()
	for {
		probe, err := p.cfg.Circuit.Enter(ctx, p.cfg.Name, attempts.stuck)
		if err != nil {
			return err
		}
		err = do()
		if ctx.Err() != nil {
			p.cfg.Circuit.GiveUp(probe)
			if err == nil {
				return nil
			}
			return context.Cause(ctx)
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", operation, err)
		}
		if err == nil || !repeatable(err) || errors.Is(err, sink.ErrBlocked) {
			p.cfg.Circuit.Leave(p.cfg.Name, probe, nil)
			return err
		}
		p.cfg.Circuit.Leave(p.cfg.Name, probe, err)
		if err := attempts.again(ctx, err); err != nil {
			return err
		}
	}
}

// again records the failure of an attempt and waits before the next one. It does not wait if the sink's circuit holds
// the projector's calls, because the circuit then sets the time.
func (p *repetition) again(ctx context.Context, err error) error {
	if !p.projector.cfg.Circuit.Holds(p.projector.cfg.Name) {
		return p.wait(ctx, err)
	}
	p.failed(err)
	return nil
}
