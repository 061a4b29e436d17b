package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// ErrTooMany means that too many documents differ to compare each of them again. The view should be rebuilt.
var ErrTooMany = errors.New("too many documents differ to compare each of them again; rebuild the view")

// Comparison has a view with its sinks, and the Truth that these are compared with.
type Comparison struct {
	View  *views.View
	Sinks []Sink
	Truth Truth
	// Mirror is the one that the projectors read. Its indexes and summaries are compared with its rows. If Truth is a
	// Mirror, that one is the default.
	Mirror *mirror.Mirror
	// Ask asks the source to report when it has reached a position, so that an idle source holds nothing back
	// (cdc.Reader.RequestPosition).
	Ask func(pglogrepl.LSN)
}

// How long projectors may take to reach a point, and how often the source is asked for it.
const (
	reachWithin = 5 * time.Minute
	askEvery    = time.Second
)

// Run compares, and repairs if asked. progress is called now and then, by one goroutine at a time. After an error,
// documents that were already repaired stay so.
func Run(ctx context.Context, c Comparison, o Options, progress func(Progress)) (*Result, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	r := newRun(c, o, progress)
	if err := r.checkMirror(ctx); err != nil {
		return nil, fmt.Errorf("verify %s: %w", c.View.Name(), err)
	}
	if !r.result.Compared() {
		return &r.result, nil
	}
	p, err := r.at(ctx)
	if err != nil {
		return nil, fmt.Errorf("verify %s: %w", c.View.Name(), err)
	}
	r.result.LSN = p.LSN.String()
	err = errors.Join(r.compare(ctx, p, r.recordFirst), p.Close())
	if err == nil {
		err = r.conclude(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("verify %s: %w", c.View.Name(), err)
	}
	return &r.result, nil
}

// run is one comparison.
type run struct {
	Comparison
	options Options
	view    *views.View
	sinks   []Sink
	report  func(Progress)

	mu       sync.Mutex
	progress Progress
	reported time.Time
	result   Result
	suspects []map[string]fingerprint // by sink: documents that were wrong when they were last looked at
}

func newRun(c Comparison, o Options, report func(Progress)) *run {
	r := &run{Comparison: c, options: o, view: c.View, sinks: c.Sinks, report: report}
	if m, ok := c.Truth.(Mirror); ok && c.Mirror == nil {
		r.Mirror = m.Mirror
	}
	r.result.Against = o.Against
	if o.Sample > 0 {
		r.result.Seed = cmp.Or(o.Seed, rand.Uint64()|1)
	}
	for _, s := range c.Sinks {
		r.result.Sinks = append(r.result.Sinks, SinkResult{Sink: s.Name, Differences: []Difference{}})
		r.suspects = append(r.suspects, map[string]fingerprint{})
	}
	return r
}

// throttle returns a throttle for the reads of all sinks.
func (r *run) throttle() *projectors.Throttle {
	congestions := make([]*projectors.Congestion, len(r.sinks))
	for i, s := range r.sinks {
		congestions[i] = s.Congestion
	}
	return projectors.NewThrottle(r.options.Rate, congestions...)
}

// at returns a new point that every projector has reached.
func (r *run) at(ctx context.Context) (*Point, error) {
	if err := r.checkProjectors(); err != nil {
		return nil, err
	}
	r.enter(Copying, 0)
	p, err := r.Truth.At(ctx, r.done)
	if err != nil {
		return nil, err
	}
	r.enter(Waiting, 0)
	for i := range r.sinks {
		if err := r.reach(ctx, &r.sinks[i], p.LSN); err != nil {
			return nil, errors.Join(err, p.Close())
		}
	}
	return p, nil
}

// checkProjectors returns an error if a projector is paused or pending.
func (r *run) checkProjectors() error {
	for i := range r.sinks {
		if err := waits(r.sinks[i].Projector.Status()); err != nil {
			return err
		}
	}
	return nil
}

// reach waits until a sink shows everything up to a position.
func (r *run) reach(ctx context.Context, s *Sink, lsn pglogrepl.LSN) error {
	for end := time.Now().Add(reachWithin); ; {
		r.Ask(lsn)
		part, cancel := context.WithTimeout(ctx, askEvery)
		at, err := s.Projector.Wait(part, lsn)
		cancel()
		status := s.Projector.Status()
		switch {
		case err == nil:
			return awaitTenants(ctx, s.Projector)
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case waits(status) != nil:
			return waits(status)
		case status.State == projectors.StateStopped:
			return fmt.Errorf("projector %s is stopped: %s", status.Projector, cmp.Or(status.Error, "it was not started"))
		case time.Now().After(end):
			return fmt.Errorf("projector %s is %s and has not reached %s within %v: it is at %s", status.Projector, status.State, lsn, reachWithin, at.LSN)
		}
	}
}

// waits returns an error for a projector that follows nothing until a person acts, or until the view has been built
// again.
func waits(status projectors.Status) error {
	why := strings.Join(status.Paused, "; ")
	if status.State == projectors.StatePending {
		why = status.Pending
	}
	if why == "" {
		return nil
	}
	text := fmt.Sprintf("projector %s is %s: %s", status.Projector, status.State, why)
	if status.Hint != "" {
		text += "; hint: " + status.Hint
	}
	return errors.New(text)
}

// compare compares the documents of every row of the root table, or of a sample, and passes each to saw.
func (r *run) compare(ctx context.Context, p *Point, saw observer) error {
	total, err := r.view.Estimate(p.Snapshot)
	if err != nil {
		return err
	}
	feed := func(hand func(task) error) error { return r.scan(p, hand) }
	if r.options.Sample > 0 {
		keys, err := r.sample(p)
		if err != nil {
			return err
		}
		total = int64(len(keys))
		feed = func(hand func(task) error) error {
			for _, key := range keys {
				if err := hand(task{id: r.view.ID(key), key: key, sink: -1}); err != nil {
					return err
				}
			}
			return nil
		}
	}
	r.enter(Comparing, total)
	if err := r.look(ctx, p, feed, saw); err != nil || r.options.Sample > 0 {
		return err
	}
	return r.list(ctx, p, saw)
}

// scan hands over every row of the root table.
func (r *run) scan(p *Point, hand func(task) error) error {
	return r.view.Keys(p.Snapshot, func(key []byte, _ mirror.Record) error {
		return hand(task{id: r.view.ID(key), key: append([]byte(nil), key...), sink: -1})
	})
}

// sample chooses keys of the root table, each row being as likely as any other.
func (r *run) sample(p *Point) ([][]byte, error) {
	random := rand.New(rand.NewPCG(r.result.Seed, 0))
	var keys [][]byte
	rows := 0
	err := r.view.Keys(p.Snapshot, func(key []byte, _ mirror.Record) error {
		rows++
		if len(keys) < r.options.Sample {
			keys = append(keys, append([]byte(nil), key...))
		} else if i := random.IntN(rows); i < len(keys) {
			keys[i] = append(keys[i][:0], key...)
		}
		return nil
	})
	return keys, err
}

// list looks at those documents of each sink that have no row in the root table.
func (r *run) list(ctx context.Context, p *Point, saw observer) error {
	for i := range r.sinks {
		r.enter(Listing, 0)
		visited := int64(0)
		feed := func(hand func(task) error) error {
			return r.sinks[i].Documents.IDs(ctx, func(id string) error {
				visited++
				r.done(visited)
				if orphan, err := projectors.IsOrphan(r.view, p.Snapshot, id); !orphan {
					return err
				}
				return hand(r.task(id, i))
			})
		}
		if err := r.look(ctx, p, feed, saw); err != nil {
			return fmt.Errorf("list documents of the %s sink: %w", r.sinks[i].Name, err)
		}
	}
	return nil
}

// recordFirst counts a document that was compared for the first time, and records it as a suspect if it is wrong.
func (r *run) recordFirst(t task, sink int, s *observation) error {
	wrong := s.wrong()
	r.mu.Lock()
	defer r.mu.Unlock()
	if t.sink < 0 && sink == len(r.sinks)-1 || r.options.Against == AgainstQuery {
		r.step()
	}
	result := &r.result.Sinks[sink]
	switch {
	case s.uncomposable:
		if result.Uncomposable++; result.Uncomposable == 1 {
			result.Reason = s.reason.Error()
		}
		return nil
	case s.held.Expired && s.want != nil:
		result.Expired++
		return nil
	}
	result.Compared++
	if !wrong {
		if s.want == nil {
			result.WithoutDocument++
		}
		return nil
	}
	if r.options.Against == AgainstQuery && len(r.suspects[sink]) == suspectsMax {
		result.Unconfirmed++ // a mistake in a query concerns all documents, and the first ones show it
		return nil
	}
	if r.suspects[sink][t.id] = s.fingerprint(); len(r.suspects[sink]) > suspectsMax {
		return fmt.Errorf("in the %s sink, after %d documents: %w", r.sinks[sink].Name, result.Compared, ErrTooMany)
	}
	r.progress.Suspects++
	return nil
}

// reportEvery is how often progress is reported at most.
const reportEvery = 100 * time.Millisecond

// enter begins a phase.
func (r *run) enter(phase Phase, total int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress.Phase, r.progress.Done, r.progress.Total = phase, 0, total
	r.tell()
}

// done sets the progress of the phase.
func (r *run) done(n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress.Done = n
	if time.Since(r.reported) >= reportEvery {
		r.tell()
	}
}

// step moves the phase on by one. The caller holds mu.
func (r *run) step() {
	r.progress.Done++
	if time.Since(r.reported) >= reportEvery {
		r.tell()
	}
}

func (r *run) tell() {
	r.reported = time.Now()
	if r.report != nil {
		r.report(r.progress)
	}
}
