package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// Parts are the components that a Projector uses.
type Parts struct {
	Journal *journal.Journal
	Control control.Store // keeps the checkpoint
	Letters *deadletter.Store
	// Schemas has the definitions of the tables that the events are of. It is needed to redrive refused events.
	Schemas journal.Schemas
	// Mirror reports the position of the source, so that the watermark advances without events while the source is
	// idle. Optional.
	Mirror Mirror
	// Batches is shared with other projectors of the same journal. Optional.
	Batches *SharedBatches
}

// Mirror is what a Projector needs of a *mirror.Mirror.
type Mirror interface {
	Progress() (mirror.Progress, <-chan struct{})
}

// Projector hands events on, in order, while Run runs. The other methods may be called at any time, from any goroutine.
type Projector struct {
	cfg     Config
	handler Handler
	parts   Parts
	log     *slog.Logger

	running   atomic.Bool
	replaying atomic.Bool
	handling  chan struct{} // holds a token while the handler is called
	ordering  chan struct{} // holds a token while events are handed on, some of which may wait for others
	redriving chan struct{} // holds a token during Redrive and retryDue; it is taken before ordering
	held      held          // guarded by ordering
	// newKeys replaces the stored keys of letters, by their ids: see findNewKeys. It is guarded by ordering.
	newKeys map[string][]string
	// firstWaiting is the lowest offset of the events that have begun to wait since heldLetters. It is guarded by ordering.
	firstWaiting event.Offset

	saved   event.Offset // of the checkpoint; saved and savedAt belong to Run's goroutine
	savedAt time.Time

	mu       sync.Mutex
	state    projectors.State
	cause    error // why it stopped, or waits
	at       event.Offset
	lsn      pglogrepl.LSN
	origin   pglogrepl.LSN // where the first transaction that was read committed; 0 before that
	oldest   time.Time     // when the batch that is being handed on was appended; zero if there is none
	events   uint64
	batches  uint64
	rate     output.Meter
	retries  uint64
	retrying int // operations
	since    time.Time
	reason   error
}

// New returns a projector. It does no I/O. Until Close, the journal keeps what the projector needs. Before Run has
// determined where to continue, that is everything in the journal.
func New(cfg Config, handler Handler, parts Parts, log *slog.Logger) (*Projector, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("projector %q: %w", cfg.Name, err)
	}
	if cfg.OnRefusal != Stop && parts.Letters == nil {
		return nil, fmt.Errorf("projector %q: there is no place to park events in", cfg.Name)
	}
	if cfg.OnRefusal == Hold && parts.Schemas == nil {
		return nil, fmt.Errorf("projector %q: without schemas, events that are held could not be handed on", cfg.Name)
	}
	p := &Projector{
		cfg: cfg.withDefaults(), handler: handler, parts: parts, log: log.With("projector", cfg.Name),
		handling: make(chan struct{}, 1), ordering: make(chan struct{}, 1), redriving: make(chan struct{}, 1),
		state: projectors.StateStarting,
	}
	parts.Journal.Retain(cfg.Name, 0)
	return p, nil
}

// Name returns the projector's name.
func (p *Projector) Name() string { return p.cfg.Name }

// Close ends the projector's claim on the journal. The projector must not be running. It can be created again later, as
// long as the journal or its archive has the events after its checkpoint.
func (p *Projector) Close() {
	p.parts.Journal.Release(p.cfg.Name)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = projectors.StateStopped // also if it has never run
}

// Run hands events on until the context is done or an error is fatal. It returns the cause of the context, or the
// error. It may be called again after it has returned. If the events with which it must begin are no longer stored, it
// returns a projectors.NotRetainedError and hands on none; but see Config.GapAtExpiry.
func (p *Projector) Run(ctx context.Context) error {
	if !p.running.CompareAndSwap(false, true) {
		return fmt.Errorf("projector %s: %w", p.cfg.Name, projectors.ErrRunning)
	}
	defer p.running.Store(false)
	p.enter(projectors.StateStarting, nil)
	err := p.run(ctx)
	if ctx.Err() != nil {
		p.enter(projectors.StateStopped, nil)
		return context.Cause(ctx)
	}
	err = fmt.Errorf("projector %s: %w", p.cfg.Name, err)
	if errors.Is(err, journal.ErrFenced) {
		p.enter(projectors.StateStopped, nil)
		p.log.Info("projector replaced", "reason", err)
		return err
	}
	p.enter(projectors.StateStopped, err)
	p.log.Error("projector stopped", "error", err, "hint", sink.Hint(err))
	return err
}

func (p *Projector) run(ctx context.Context) error {
	var from Checkpoint
	if err := p.repeat(ctx, func() (err error) {
		from, err = p.resume(ctx)
		return lasting(err)
	}); err != nil {
		return err
	}
	p.saved, p.savedAt = from.Offset, time.Now()
	p.reached(from.Offset, from.LSN)
	p.parts.Journal.Retain(p.cfg.Name, from.Offset)
	if p.cfg.Prepare != nil {
		if err := p.repeat(ctx, func() error { return p.cfg.Prepare(ctx) }); err != nil {
			return err
		}
	}
	ctx, ended, err := p.beginHolding(ctx)
	if err != nil {
		return err
	}
	defer ended()
	p.enter(projectors.StateRunning, nil)
	if p.cfg.GapAtExpiry {
		if err := p.passExpired(ctx, from); err != nil {
			return err
		}
	}
	for err = p.follow(ctx); errors.Is(err, errStaleChunk); {
		err = p.follow(ctx) // from the first event that is not finished
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(cause, context.Canceled) {
		err = cause // an error of watchLetters
	}
	p.saveLast(ctx)
	return err
}

// reader returns a reader of the events of a span that the projector selects.
func (p *Projector) reader(span Span) *Reader {
	r := NewReader(p.parts.Journal, span, p.cfg.Filter)
	r.shared, r.admits = p.parts.Batches, p.cfg.Admit
	if p.cfg.Select != nil {
		r.wanted.narrow = p.cfg.Select()
	}
	return r
}

// follow hands on the events after the checkpoint, and existing rows between them.
func (p *Projector) follow(ctx context.Context) error {
	var b backlog
	defer p.report(&b, nil)
	r := p.reader(Span{After: p.checkpoint().Offset, Last: Forever})
	rows := &rowFeed{p: p, r: r}
	defer rows.disarm()
	ctx = context.WithValue(ctx, feedKey{}, rows)
	for ctx.Err() == nil {
		waiting, err := rows.prepare(ctx, b.events)
		if err == nil && len(b.events) == 0 {
			err = p.wait(waiting, r)
		}
		if err == nil {
			err = p.followOnce(ctx, r, &b, rows)
		}
		if err != nil && !errors.Is(err, errChunkDue) {
			return err
		}
		if p.due() <= 0 {
			if err := p.save(ctx); err != nil {
				return err
			}
		}
	}
	return context.Cause(ctx)
}

// followOnce hands on the backlog, and the next events or existing rows that there is room for.
func (p *Projector) followOnce(ctx context.Context, r *Reader, b *backlog, rows *rowFeed) (err error) {
	events, start := b.events, mark{at: r.At(), lsn: r.LSN()}
	if bounds, room := b.room(p.bounds()); room && !rows.holdsReader() {
		if r.ended() { // at the offset of a chunk
			events, err = rows.take(ctx, bounds)
		} else {
			events, err = p.next(ctx, r, bounds)
		}
		switch why, unadmitted := errors.AsType[*unadmittedError](err); {
		case unadmitted && len(b.events) == 0:
			return p.awaitAdmission(ctx, r, why)
		case unadmitted:
			ctx = stalled(ctx)
		case err != nil:
			return err
		}
		p.endWaiting()
		p.beginsAt(r.first)
		if start.since = r.since; len(b.events) > 0 {
			events = slices.Concat(b.events, events)
		} else if len(events) > 0 {
			p.handlingSince(r.since)
		}
	} else {
		ctx = stalled(ctx)
	}
	if len(events) > 0 {
		pending, _, err := p.deliverOnce(ctx, events, b)
		if err != nil {
			return err
		}
		if len(pending) < len(events) {
			p.handled(len(events) - len(pending))
		}
		b.keep(pending, start)
	}
	if len(b.events) == 0 {
		p.reached(r.At(), r.LSN())
		return nil
	}
	oldest := b.before[b.events[0].Offset]
	p.handlingSince(oldest.since)
	p.reached(oldest.at, oldest.lsn)
	return nil
}

// next returns the next events. It returns none if the filter selects none of the events that were read.
func (p *Projector) next(ctx context.Context, r *Reader, bounds Bounds) (events []event.Event, err error) {
	err = p.repeat(ctx, func() error {
		if events, err = r.Read(ctx, bounds); errors.Is(err, io.EOF) && r.ended() {
			return nil
		}
		return lasting(err)
	})
	return events, err
}

// wait waits for events. Meanwhile it saves the checkpoint when that is due.
func (p *Projector) wait(ctx context.Context, r *Reader) error {
	if r.batch != nil { // it has more events, whose age stays in the status
		return nil
	}
	p.handlingSince(time.Time{})
	if p.checkpoint().Offset != p.saved {
		early, cancel := context.WithTimeout(ctx, p.due())
		err := r.Wait(early)
		cancel()
		if err == nil {
			return nil
		}
		if err := p.save(ctx); err != nil {
			return err
		}
	}
	return p.repeat(ctx, func() error { return lasting(r.Wait(ctx)) })
}

// bounds returns the bounds of one slice. The number of batches is bounded so that the checkpoint advances while the
// filter selects no events.
func (p *Projector) bounds() Bounds {
	return Bounds{Events: p.cfg.BatchEvents, Bytes: p.cfg.BatchBytes, Batches: 256}
}

// saveLast saves the checkpoint when the projector stops, also if the context is done. It takes at most
// Config.StopTimeout.
func (p *Projector) saveLast(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.cfg.StopTimeout)
	defer cancel()
	if err := p.save(ctx); err != nil && !errors.Is(err, journal.ErrFenced) {
		p.log.Warn("last checkpoint not saved; what came after it will be handed on again", "error", err)
	}
}

// lasting makes an error of the journal fatal if repeating the operation cannot succeed.
func lasting(err error) error {
	if _, gone := errors.AsType[*projectors.NotRetainedError](err); gone {
		return sink.Fatalf(restartHint, "%w", err)
	}
	if errors.Is(err, journal.ErrCorrupt) || errors.Is(err, journal.ErrUnknownSchema) {
		return sink.Fatalf("restore the damaged batches, or have the projector begin after them", "%w", err)
	}
	if errors.Is(err, journal.ErrNewer) {
		return sink.Fatalf("run the version of Lanternist that wrote the journal, or a later one", "%w", err)
	}
	for _, sentinel := range []error{journal.ErrTrimmed, journal.ErrClosed, journal.ErrBehind} {
		if errors.Is(err, sentinel) {
			return sink.Fatalf("", "%w", err)
		}
	}
	return err
}
