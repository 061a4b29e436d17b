package projectors

import (
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// The dispatcher advances all resting updaters within settleInterval of a change of the mirror, and after settleEvents
// events. So their checkpoints advance even if no caller reads their watermarks.
const (
	settleInterval = 250 * time.Millisecond
	settleEvents   = 4096
)

// Dispatcher reads the journal on behalf of idle live updaters, so that a change costs nothing for the views that do
// not use its table. Its runners must have the same mirror and journal. It is safe for concurrent use; the zero value
// is ready.
//
// An idle updater rests: its goroutine does not wait for the mirror. The dispatcher wakes it for an event of one of its
// tables. Reading its position first advances it past all other events, so a reader never finds it behind. An updater
// does not rest while a caller may be waiting for its watermark.
type Dispatcher struct {
	mu      sync.Mutex
	rests   map[*rest]bool
	byTable map[uint32]map[*rest]bool
	stop    chan struct{} // ends the goroutine, which runs while there are rests
	at      scanned
	settled scanned // the value of at when all rests were last settled
}

// scanned is a position up to which no event concerns a resting updater.
type scanned struct {
	mirror.Progress
	next   uint64 // sequence of the batch to read next
	events uint64 // counted from an arbitrary beginning
}

// rest is a period in which a Dispatcher owns an updater. The updater's goroutine must not use it until end returns.
type rest struct {
	dispatcher *Dispatcher
	updater    *updater
	at         scanned       // how far the updater was moved
	over       chan struct{} // closed when the updater belongs to its goroutine again
}

// admit begins a rest for a live updater that has reached progress. It returns nil if the updater must wait for the
// mirror itself.
func (d *Dispatcher) admit(u *updater, progress mirror.Progress) *rest {
	if u.busy || u.position != progress.Offset || u.round > u.position || len(u.stale.tenants) > 0 || u.set.watermark.isWatched() {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.scan()
	if len(d.rests) == 0 {
		d.at = scanned{Progress: progress, next: u.next}
		d.settled = d.at
	}
	r := &rest{dispatcher: d, updater: u, at: d.at, over: make(chan struct{})}
	r.at.Progress = progress
	if d.at.Offset != progress.Offset || len(u.set.observers.load()) > 0 || !u.set.watermark.beginRest(r) {
		return nil
	}
	if len(d.rests) == 0 {
		d.rests, d.byTable, d.stop = map[*rest]bool{}, map[uint32]map[*rest]bool{}, make(chan struct{})
		go d.run(u.set.mirror, d.stop)
	}
	d.rests[r] = true
	for oid := range u.def.tables {
		if d.byTable[oid] == nil {
			d.byTable[oid] = map[*rest]bool{}
		}
		d.byTable[oid][r] = true
	}
	return r
}

// run scans after each change of the mirror, until stop is closed.
func (d *Dispatcher) run(m *mirror.Mirror, stop <-chan struct{}) {
	var due <-chan time.Time
	for isDue := false; ; {
		_, changed := m.Progress()
		if unsettled := d.dispatch(isDue); unsettled && due == nil {
			due = time.After(settleInterval)
		}
		select {
		case <-stop:
			return
		case <-changed:
			isDue = false
		case <-due:
			isDue, due = true, nil
		}
	}
}

// dispatch scans, and settles all rests if that is due. It reports whether some may be unsettled.
func (d *Dispatcher) dispatch(due bool) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.scan()
	if due || d.at.events-d.settled.events >= settleEvents {
		for r := range d.rests {
			if !r.settle() {
				r.release()
			}
		}
		d.settled = d.at
	}
	return d.at != d.settled
}

// scan moves at to the mirror's progress, and wakes the updaters that an event on the way concerns. It does no I/O: if
// a batch is not in memory, all updaters read it themselves. The caller holds mu.
func (d *Dispatcher) scan() {
	var of *projector
	for r := range d.rests {
		of = r.updater.set.projector
		break
	}
	if of == nil {
		return
	}
	to := d.at
	to.Progress, _ = of.mirror.Progress()
	for to.Offset > d.at.Offset && to.next <= to.Offset.Sequence() && len(d.rests) > 0 {
		batch, ok := of.journal.Recent(to.next)
		if !ok {
			wake(d.rests)
			break
		}
		to.events += d.scanBatch(batch, to.Offset)
		if batch.Last() > to.Offset {
			break
		}
		to.next++
	}
	d.at = to
}

// scanBatch wakes the updaters that are affected by the events of a batch after d.at and up to end. It returns the
// number of these events.
func (d *Dispatcher) scanBatch(batch *journal.Batch, end event.Offset) (events uint64) {
	var last uint32 // OID of the previous event's table
	for i := range batch.Parts {
		for k := range batch.Parts[i].Events {
			ev := &batch.Parts[i].Events[k]
			if ev.Offset <= d.at.Offset || ev.Offset > end || isAnnouncement(ev) {
				continue
			}
			events++
			if ev.Op == event.Gap {
				wake(d.rests)
			} else if ev.Schema != nil && ev.Schema.OID != last {
				last = ev.Schema.OID
				wake(d.byTable[last])
			}
		}
	}
	return events
}

// wake settles rests and ends them. The caller holds the dispatcher's mu.
func wake(rests map[*rest]bool) {
	for r := range rests {
		r.settle()
		r.release()
	}
}

// settle advances the updater to the scanned position, as a round would. It reports false if the updater has work that
// only its goroutine can do. The caller holds the dispatcher's mu.
func (r *rest) settle() bool {
	u, to := r.updater, r.dispatcher.at
	if to.Progress == r.at.Progress {
		return true
	}
	if u.stillLoaded() != nil || u.mustWithdraw() { // the updater's goroutine gets the same error
		return false
	}
	moved := to.Offset > u.position
	u.position, u.round, u.next, u.events = to.Offset, to.Offset, max(u.next, to.next), u.events+to.events-r.at.events
	r.at = to
	u.moveWatermark(to.Progress) // there are no observers to notify, because adding one ends the rest
	if moved {
		u.saver.offer(u.checkpoint(u.mark.LSN), u.events, false)
		u.set.counters.rounds.Add(1)
	} else {
		u.saver.follow(u.checkpoint(u.mark.LSN))
	}
	return len(u.stale.tenants) == 0
}

// release returns the updater to its goroutine. The caller holds the dispatcher's mu.
func (r *rest) release() {
	d := r.dispatcher
	delete(d.rests, r)
	for oid := range r.updater.def.tables {
		if delete(d.byTable[oid], r); len(d.byTable[oid]) == 0 {
			delete(d.byTable, oid)
		}
	}
	if len(d.rests) == 0 {
		close(d.stop)
	}
	r.updater.set.watermark.endRest()
	close(r.over)
}

// update advances the updater as far as it can without its goroutine. If end is true, it also ends the rest. r may be
// nil or already ended.
func (r *rest) update(end bool) {
	if r == nil {
		return
	}
	d := r.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	d.scan()
	if d.rests[r] && (!r.settle() || end) {
		r.release()
	}
}

// end ends the rest. r may be nil or already ended.
func (r *rest) end() { r.update(true) }
