package executor

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/faultpoint"
)

// Decider advances the instances of one process. It is safe for concurrent use, and several deciders may handle the
// same events.
type Decider struct {
	// Rename returns the type and the data of a stored input with the names of tables and columns that the process has.
	// It may be set before the decider is used.
	Rename func(eventType string, data json.RawMessage) (string, json.RawMessage)

	x       *Executor
	process *process.Process
	types   []string    // that the process reads
	queued  atomic.Bool // a call of the present batch waits behind many others

	mu           sync.Mutex
	retired      bool // see Retire
	cache        cache
	expired      time.Time // up to when early events were deleted
	hasSpellings *bool     // an instance has a key such as 7.0; nil until that is needed
}

// Decider returns a new decider for one of the executor's processes.
func (x *Executor) Decider(p *process.Process) *Decider {
	return &Decider{x: x, process: p, types: p.Types()}
}

// Reads reports whether an event of a stream can be an input of the process.
func (d *Decider) Reads(eventType, stream string) bool {
	category, _, _ := strings.Cut(stream, "-")
	return category == d.process.Name && process.IsInput(eventType) || slices.Contains(d.types, eventType)
}

// Refusal is an event that no instance can take: it has no valid key, or its instance has no room for it.
type Refusal struct {
	EventID string
	Err     error
}

// Handle is Offer for a caller without dead letters. It logs the refused events.
func (d *Decider) Handle(ctx context.Context, events []event.Envelope) error {
	refused, err := d.Offer(ctx, events)
	for _, r := range refused {
		d.x.log.Error("event not handled", "process", d.process.Name, "event", r.EventID, "error", r.Err)
	}
	return err
}

// Offer stores the decisions about events in commit order, and returns those that it refuses. After an error, the same
// events must be offered again. A problem of one instance makes that instance stuck, and is no error.
func (d *Decider) Offer(ctx context.Context, events []event.Envelope) (refused []Refusal, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.retired {
		return nil, ErrRetired
	}
	var inputs []routed
	for n := range events {
		r, err := d.route(&events[n])
		if err != nil {
			d.x.metrics.inputs.WithLabelValues(d.process.Name, "no_key").Inc()
			refused = append(refused, Refusal{events[n].ID, fmt.Errorf("%s names no instance: %w", events[n].Type, err)})
		} else if r.key != "" {
			inputs = append(inputs, r)
		}
	}
	all, err := d.decide(ctx, inputs)
	if err != nil || len(events) == 0 {
		return nil, err
	}
	for _, i := range all {
		refused, i.refused = append(refused, i.refused...), nil
	}
	return refused, d.expireEarly(ctx, events[len(events)-1].Time)
}

// decide stores the decisions about inputs, and returns their instances.
func (d *Decider) decide(ctx context.Context, inputs []routed) (all []*instance, err error) {
	if err := d.respell(ctx, inputs); err != nil {
		return nil, err
	}
	byKey := map[string]*instance{}
	for _, r := range inputs {
		if byKey[r.key] == nil {
			byKey[r.key] = d.instance(r.key)
			all = append(all, byKey[r.key])
		}
		byKey[r.key].inputs = append(byKey[r.key].inputs, r.input)
	}
	if err := d.advanceAll(ctx, all); err != nil {
		return nil, err
	}
	if d.queued.Swap(false) {
		behindCalls.after(ctx, len(all))
	} else {
		underLoad.after(ctx, len(all))
	}
	return all, nil
}

func (d *Decider) instance(key string) *instance {
	if i := d.cache.take(key); i != nil {
		return i
	}
	return &instance{key: key, stream: d.process.Stream(key), at: &process.Instance{}}
}

// maxKey is the length of a key in bytes. With the name of a process, it fits into the name of a stream.
const maxKey = 448

func checkKey(key string) error {
	if key == "" || len(key) > maxKey || process.Printable(key) != strings.TrimSpace(key) {
		return fmt.Errorf("a key is a text of 1 to %d bytes without control characters", maxKey)
	}
	return nil
}

// route returns the input that an event is. Its key is "" if the event is no input.
func (d *Decider) route(e *event.Envelope) (routed, error) {
	if !d.Reads(e.Type, e.Subject) {
		return routed{}, nil
	}
	key, own := strings.CutPrefix(e.Subject, d.process.Stream(""))
	// Any role can emit a message, so only rows of the event store count as results and requests.
	own = own && process.IsInput(e.Type) && bytes.Contains(e.Key, []byte(`"stream"`))
	if !own && !slices.Contains(d.types, e.Type) {
		return routed{}, nil
	}
	in := process.Input{ID: e.ID, Type: e.Type, Subject: e.Subject, Time: e.Time.UTC(), Data: e.Data, CorrelationID: e.CorrelationID}
	if own {
		return routed{key: key, input: in}, nil
	}
	in.Version = e.Version
	in.Order = fmt.Sprintf("%016x%04x", uint64(e.Place.Offset), e.Place.Index)
	var metadata struct {
		Depth int `json:"process_depth"`
	}
	if e.Metadata != nil && json.Unmarshal(e.Metadata, &metadata) == nil {
		in.Depth = metadata.Depth
	}
	if e.Type == d.process.Start {
		in.Trace = traceOf(e)
		in.Metadata = d.inherit(e, in.Trace)
	}
	key, number, err := d.process.KeyAndNumber(&in)
	if err == nil {
		err = checkKey(key)
	}
	return routed{key, number, in}, err
}

// advanceAll advances instances in two transactions at a time, so that one is decided while the other is stored.
func (d *Decider) advanceAll(ctx context.Context, all []*instance) error {
	var g errgroup.Group
	if g.SetLimit(2); d.process.TakesLocks() {
		g.SetLimit(1) // the transactions could deadlock
	}
	for some := range slices.Chunk(all, min(max((len(all)+1)/2, 64), maxChanges)) {
		g.Go(func() error { return d.advanceSome(ctx, some) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for _, i := range all {
		d.x.saveSnapshot(ctx, i)
		d.cache.put(i)
	}
	return nil
}

// advanceSome reads, decides and stores until no stream has changed in between.
func (d *Decider) advanceSome(ctx context.Context, open []*instance) error {
	unread, err := d.x.assumeUnchanged(ctx, open)
	if err != nil {
		return err
	}
	for ; len(open) > 0; unread = open {
		if err := d.read(ctx, unread...); err != nil {
			return err
		}
		var plans []*plan
		for _, i := range open {
			if p := d.plan(i, i.inputs, nil); p.isEmpty() {
				d.stored(p)
			} else {
				plans = append(plans, p)
			}
		}
		if open, err = d.store(ctx, plans); err != nil {
			return fmt.Errorf("store decisions: %w", err)
		}
	}
	return nil
}

// store stores plans, and returns the instances that must be decided again. It finds rejected plans by halving.
func (d *Decider) store(ctx context.Context, plans []*plan) (open []*instance, err error) {
	if len(plans) == 0 {
		return nil, nil
	}
	if open, err = d.commit(ctx, plans...); !isRejected(err) {
		return open, err
	}
	if len(plans) == 1 {
		return d.storeFirst(ctx, plans[0].of, err)
	}
	if open, err = d.store(ctx, plans[:len(plans)/2]); err != nil {
		return nil, err
	}
	rest, err := d.store(ctx, plans[len(plans)/2:])
	return append(open, rest...), err
}

// storeFirst handles only the first input of an instance whose plan was rejected. If that is rejected too, the instance
// becomes stuck: with the input, or without its data if Postgres cannot store that.
func (d *Decider) storeFirst(ctx context.Context, i *instance, cause error) (open []*instance, err error) {
	if len(i.inputs) == 0 {
		d.x.log.Error("instance not upgraded", "stream", i.stream, "error", cause)
		return nil, nil
	}
	in := i.inputs[0]
	open, cause = d.commit(ctx, d.plan(i, []process.Input{in}, nil))
	err = cause
	for _, kept := range []process.Input{in, {ID: in.ID, Type: in.Type, Time: in.Time, Order: in.Order}} {
		if isRejected(err) {
			open, err = d.commit(ctx, d.plan(i, []process.Input{kept}, cause))
		}
	}
	if err != nil || open != nil {
		return open, err
	}
	if i.inputs = i.inputs[1:]; len(i.inputs) == 0 {
		return nil, nil
	}
	return []*instance{i}, nil
}

// commit stores plans in one transaction, and returns the instances whose streams have changed since they were read.
func (d *Decider) commit(ctx context.Context, plans ...*plan) (open []*instance, err error) {
	var changes []*change
	for _, p := range plans {
		changes = append(changes, &p.change)
	}
	faultpoint.Hit("process", "decided")
	skipped, err := d.x.advance(ctx, changes...)
	if err != nil {
		return nil, err
	}
	faultpoint.Hit("process", "advanced")
	for _, p := range plans {
		if slices.Contains(skipped, p.Stream) {
			open = append(open, p.of)
		} else {
			d.stored(p)
		}
	}
	return open, nil
}

// stored takes over a plan that is durable, and wakes the goroutines that have work now.
func (d *Decider) stored(p *plan) {
	if p.after.Status == process.Stuck && p.of.at.Status != process.Stuck { // the reason may quote an answer
		d.x.log.Error("instance stuck", "process", d.process.Name, "key", p.of.key, "state", p.after.State)
	}
	if p.Ended && p.of.at.Locks != nil {
		d.x.clock.unlocked()
	}
	p.of.at, p.of.refused = p.after, append(p.of.refused, p.refused...)
	for _, outcome := range p.outcomes {
		d.x.metrics.inputs.WithLabelValues(d.process.Name, outcome).Inc()
	}
	for _, id := range p.lateStarts {
		d.x.log.Warn("start ignored: the instance with this key has ended", "process", d.process.Name, "key", p.of.key, "event", id)
	}
	for _, row := range p.Set {
		switch {
		case row.Kind == kindCall:
			to := d.x.now().callers[row.Target]
			if to == nil {
				d.x.log.Error("call waits until its service is configured again", "process", d.process.Name, "key", p.of.key, "service", row.Target)
				continue
			}
			if to.isBehind() {
				d.queued.Store(true)
			}
			to.wake.raise()
		case row.Kind == kindTimer && row.Due.Sub(p.after.Since) < pollInterval:
			d.x.clock.wake.raise()
		}
	}
}
