package apitest

import (
	"context"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/mirror"
)

// Projector is a projector whose watermark the test moves. Each operation calls the function that the test has set.
type Projector struct {
	OnRebuild  func(ctx context.Context, progress projectors.Progress) error
	OnReplay   func(ctx context.Context, what projectors.ReplayRange, progress func(projectors.ReplayResult)) (projectors.ReplayResult, error)
	OnRollback func(ctx context.Context, progress projectors.Progress) error
	OnRetire   func(ctx context.Context, progress projectors.Progress) error
	OnRedrive  func(ctx context.Context, letters []deadletter.Letter) error

	Mu       sync.Mutex        // guards the fields below
	Progress mirror.Progress   // the result of Watermark
	Reported projectors.Status // the result of Status
	Rechecks int               // calls of Recheck
	changed  chan struct{}
}

// NewProjector returns a running projector of the view orders.
func NewProjector(name string) *Projector {
	return &Projector{changed: make(chan struct{}), Reported: projectors.Status{
		Projector: name, View: "orders", Sink: "cache", State: projectors.StateRunning, Generation: 1,
	}}
}

// Watermark returns the progress, and a channel that the next Advance closes.
func (p *Projector) Watermark() (mirror.Progress, <-chan struct{}) {
	p.Mu.Lock()
	defer p.Mu.Unlock()
	return p.Progress, p.changed
}

// Advance moves the watermark.
func (p *Projector) Advance(lsn pglogrepl.LSN, offset event.Offset) {
	p.Mu.Lock()
	defer p.Mu.Unlock()
	p.Progress = mirror.Progress{LSN: lsn, Offset: offset}
	close(p.changed)
	p.changed = make(chan struct{})
}

// SetOffset sets the offset in the status.
func (p *Projector) SetOffset(offset event.Offset) {
	p.Mu.Lock()
	defer p.Mu.Unlock()
	p.Reported.Offset = offset
}

// Status returns Reported.
func (p *Projector) Status() projectors.Status {
	p.Mu.Lock()
	defer p.Mu.Unlock()
	return p.Reported
}

// Recheck counts the call.
func (p *Projector) Recheck() {
	p.Mu.Lock()
	defer p.Mu.Unlock()
	p.Rechecks++
}

// Rebuild calls OnRebuild.
func (p *Projector) Rebuild(ctx context.Context, progress projectors.Progress) error {
	return p.OnRebuild(ctx, progress)
}

// Replay calls OnReplay.
func (p *Projector) Replay(ctx context.Context, what projectors.ReplayRange, progress func(projectors.ReplayResult)) (projectors.ReplayResult, error) {
	return p.OnReplay(ctx, what, progress)
}

// Rollback calls OnRollback.
func (p *Projector) Rollback(ctx context.Context, progress projectors.Progress) error {
	return p.OnRollback(ctx, progress)
}

// Retire calls OnRetire.
func (p *Projector) Retire(ctx context.Context, progress projectors.Progress) error {
	return p.OnRetire(ctx, progress)
}

// Redrive calls OnRedrive.
func (p *Projector) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	return p.OnRedrive(ctx, letters)
}
