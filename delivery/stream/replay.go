package stream

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
)

// Replay hands the events of a range to the handler again, in the order of the journal. It uses calls of its own,
// between those with live events. In these calls, Replaying returns true.
//
// It hands on all transactions of the range and nothing else. A range of offsets includes the whole transactions that
// its first and its last event belong to. Transactions whose end is not in the journal yet are not part of any range.
// Events that the filter does not select are only counted, and in a dry run all events are. Touching is the number of
// events that were, or would be, handed on.
//
// Replay does not change the checkpoint and the watermark. It does not matter whether the projector runs.
//
// If the range is no longer stored, Replay returns a projectors.NotRetainedError before it hands on any event. It has
// no claim on the journal, because that could stop the source and all other projectors. If the journal drops events
// that were not replayed yet, and no archive has them, Replay ends with the same error. Damaged data also ends it, with
// an error that names the data. progress may be nil; it is called by one goroutine.
func (p *Projector) Replay(ctx context.Context, what projectors.ReplayRange, progress func(projectors.ReplayResult)) (projectors.ReplayResult, error) {
	if !p.replaying.CompareAndSwap(false, true) {
		return projectors.ReplayResult{}, fmt.Errorf("replay %s: %w", p.cfg.Name, projectors.ErrReplaying)
	}
	defer p.replaying.Store(false)
	if progress == nil {
		progress = func(projectors.ReplayResult) {}
	}
	result := projectors.ReplayResult{From: what.From, To: what.To}
	err := p.replay(context.WithValue(ctx, replayKey{}, true), what, &result, progress)
	if err != nil {
		return result, fmt.Errorf("replay %s: %w", p.cfg.Name, err)
	}
	return result, nil
}

func (p *Projector) replay(ctx context.Context, what projectors.ReplayRange, result *projectors.ReplayResult, progress func(projectors.ReplayResult)) error {
	var span Span
	err := p.repeat(ctx, func() (err error) {
		span, err = resolveReplay(ctx, p.parts.Journal, what)
		return lasting(err)
	})
	if err != nil {
		return err
	}
	if what.To == 0 {
		result.To = span.Last
	}
	if span.Last > span.After {
		result.BatchesTotal = int64(span.Last.Sequence() - (span.After + 1).Sequence() + 1)
	}
	r := p.reader(span)
	for {
		progress(*result)
		ended, err := p.replaySome(ctx, r, what.DryRun, result)
		if err != nil {
			return projectors.NotRetained(ctx, p.parts.Journal, r.At()+1, err)
		}
		if ended {
			result.Batches = result.BatchesTotal
			progress(*result)
			return nil
		}
	}
}

// replaySome reads what comes next and hands it on.
func (p *Projector) replaySome(ctx context.Context, r *Reader, dry bool, result *projectors.ReplayResult) (ended bool, err error) {
	bounds := p.bounds()
	bounds.Batches = 16 // so that progress shows
	var events []event.Event
	err = p.repeat(ctx, func() (err error) {
		events, err = r.Read(ctx, bounds)
		if ended = errors.Is(err, io.EOF); ended {
			return nil
		}
		return lasting(err)
	})
	result.Events, result.Batches = r.read, min(r.seen, result.BatchesTotal)
	if err != nil || len(events) == 0 {
		return ended, err
	}
	if !dry {
		parked, err := p.deliver(ctx, events)
		result.Parked += parked
		if err != nil {
			return false, err
		}
	}
	result.Touching += int64(len(events))
	return ended, nil
}
