package stream

import (
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
)

// Sink is the kind of sink in the status of a stream.
const Sink = "stream"

// Watermark returns the position up to which everything is handled or parked: every event up to the offset, and every
// transaction that committed before the LSN. While the source is idle, it follows the mirror, if there is one.
func (p *Projector) Watermark() mirror.Progress {
	mark := mirror.Progress{}
	if p.parts.Mirror != nil {
		mark, _ = p.parts.Mirror.Progress() // read first: it only grows, and p.at must not be behind it
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.at >= mark.Offset && p.state != projectors.StateStarting && p.at > 0 {
		return mirror.Progress{Offset: p.at, LSN: max(p.lsn, mark.LSN)}
	}
	return mirror.Progress{Offset: p.at, LSN: p.lsn}
}

// Status returns the projector's present state. It does no I/O.
func (p *Projector) Status() projectors.Status {
	mark, head := p.Watermark(), p.parts.Journal.Head()
	s := projectors.Status{Projector: p.cfg.Name, Sink: Sink, Offset: mark.Offset, LSN: mark.LSN}
	if p.parts.Letters != nil {
		s.Parked = p.parts.Letters.Count(p.cfg.Name)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s.State, s.Events, s.Batches, s.Retries, s.Rate = p.state, p.events, p.batches, p.retries, p.rate.Read().Rate
	if s.LSN == 0 { // no transaction is finished yet
		s.LSN = p.origin
	}
	if s.LSN != 0 {
		s.LagBytes = max(0, int64(head.EndLSN)-int64(s.LSN))
	}
	if head.Offset > p.at {
		s.LagEvents = lagEvents(p.at, head.Offset)
		since := p.oldest
		if since.IsZero() {
			since = head.Time
		}
		s.LagSeconds = max(0, time.Since(since).Seconds())
	}
	switch {
	case p.state == projectors.StateStopped, p.state == projectors.StateWaiting:
		if p.cause != nil {
			s.Error, s.Hint = p.cause.Error(), sink.Hint(p.cause)
		}
	case p.retrying > 0:
		s.State, s.RetryingSince, s.Error = projectors.StateRetrying, p.since, p.reason.Error()
	}
	return s
}

// lagEvents returns how many events there are between two offsets; across batches, at least.
func lagEvents(at, head event.Offset) int64 {
	if at.Sequence() == head.Sequence() {
		return int64(head - at)
	}
	return int64(head.Index()) + 1 + int64(head.Sequence()-at.Sequence()-1)
}

func (p *Projector) enter(state projectors.State, cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state, p.cause = state, cause
}

// reached notes that everything up to an offset, and before a position unless that is 0, is handled or parked.
func (p *Projector) reached(at event.Offset, lsn pglogrepl.LSN) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at, p.lsn = at, max(p.lsn, lsn)
}

// beginsAt notes where the first transaction that the projector has read committed.
func (p *Projector) beginsAt(lsn pglogrepl.LSN) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.origin = max(p.origin, lsn)
}

func (p *Projector) handled(events int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events += uint64(events)
	p.batches++
	p.rate.Observe(int64(p.events), 0)
}

func (p *Projector) handlingSince(t time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.oldest = t
}

// checkpoint returns the projector's present checkpoint.
func (p *Projector) checkpoint() Checkpoint {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Checkpoint{Offset: p.at, LSN: p.lsn, JournalID: p.parts.Journal.Identity()}
}
