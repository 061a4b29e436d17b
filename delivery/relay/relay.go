package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Config configures a Relay. Consumer, Translator and Route are required.
type Config struct {
	Consumer   *consumers.Consumer // decides which types are sent, and in which version
	Translator Translator
	Route      *Route
	Preset     Preset
	Mode       Mode
	Tombstones bool // a tombstone follows the event that ends a key
	// KeepsCopy reports whether the consumer keeps a copy of a table. Only then does a gap that fails hold later
	// changes. Default: it keeps none.
	KeepsCopy func() bool
	// FirstRetry is the first pause before a dead letter is tried again; see stream.Retry. Default 5s.
	FirstRetry time.Duration
}

// Relay sends the events of one consumer to a target. It is the handler of a stream projector with the refusal Hold.
type Relay struct {
	cfg        Config
	target     Target
	encoder    *encoder
	batch      *batch
	dispatcher *dispatcher // nil if the target takes rounds
	sent       atomic.Uint64
	// Buffers of Handle.
	envelopes []event.Envelope
	given     event.Envelope
	variables variables
	// The calls for live events, replays and redrives alternate, so each kind has its own progress.
	live, replayed, redriven progress
}

// progress is what a call of Handle has achieved for the events that are handed on again.
type progress struct {
	confirmed  map[messageRef]bool // the target has stored them, so they are not sent twice
	deliveries map[messageRef]*delivery
	ofLetters  bool // the events are those of dead letters, and may have replaced others
}

func newProgress() progress {
	return progress{confirmed: map[messageRef]bool{}, deliveries: map[messageRef]*delivery{}}
}

var _ stream.Handler = (*Relay)(nil)

// New returns a relay to an open target. Configure must be called before Handle.
func New(cfg Config, target Target) *Relay {
	limits := target.Capabilities()
	if cfg.Mode == Structured {
		limits.Binding.Prefix = ""
	}
	r := &Relay{
		cfg: cfg, target: target, encoder: newEncoder(cfg.Route, cfg.Preset, limits.Binding), batch: newBatch(limits),
		live: newProgress(), replayed: newProgress(), redriven: newProgress(),
	}
	r.encoder.tombstones, r.redriven.ofLetters = cfg.Tombstones, true
	return r
}

// Configure sets what the relay needs of its projector, and takes the attempts, the backoff and Confirm from it.
func (r *Relay) Configure(cfg *stream.Config) {
	if t, ok := r.target.(*renewing); ok && cfg.Confirm != nil {
		t.confirm = cfg.Confirm // it can make a second request
	}
	if r.target = (markingTarget{r.target}); cfg.Confirm != nil {
		r.target = confirmedTarget{r.target, cfg.Confirm}
	}
	cfg.OnRefusal, cfg.Order, cfg.MaxAttempts = stream.Hold, r.order, cmp.Or(cfg.MaxAttempts, 3)
	if feed, hasView := r.cfg.Translator.(*consumers.DocumentFeed); hasView {
		cfg.Document = feed.Document
	}
	cfg.BatchEvents = min(max(1000, 8*r.batch.limits.MaxMessages*max(r.batch.limits.Concurrency, 1)), 16_000) // several full rounds
	if r.batch.limits.Concurrency > 0 {
		r.dispatcher = newDispatcher(r.target, newHealth(cfg.MaxAttempts, cfg.Backoff))
		cfg.Retry = r.retry()
	}
}

// Sent returns how many messages the target has stored since New. It may be called concurrently.
func (r *Relay) Sent() uint64 { return r.sent.Load() }

// Wait blocks until all requests have ended. They can outlive a call of Handle, but end with its context.
func (r *Relay) Wait() {
	if r.dispatcher != nil {
		r.dispatcher.requests.Wait()
	}
}

// mayOvertake reports whether other events may overtake an event once it has failed. Until then it keeps its place.
func (r *Relay) mayOvertake(ev *event.Event) bool {
	return ev.Op == event.Gap && (r.cfg.KeepsCopy == nil || !r.cfg.KeepsCopy())
}

// order returns the keys and scopes by which an event stays in order with dead letters. It encodes no message.
func (r *Relay) order(ctx context.Context, ev *event.Event) (all stream.Order, err error) {
	if r.mayOvertake(ev) {
		return all, nil
	}
	envelopes, err := r.cfg.Translator.AppendWithRecovered(ctx, nil, ev)
	if err != nil && sink.Class(err) != sink.Permanent {
		return all, fmt.Errorf("event %s: %w", ev.Offset, err)
	}
	change := ChangeOf(ev, envelopes)
	for i := range envelopes {
		e := *r.cfg.Route.Rename(&change, &envelopes[i])
		if !r.cfg.Consumer.Wants(e.Type) {
			continue
		}
		e = r.cfg.Consumer.Cast(e)
		v := &variables{envelope: &e}
		order, _ := r.encoder.order(&change, v) // Handle reports the error
		if i == 0 && r.cfg.Tombstones && order.Key != "" {
			order.oldKey = r.encoder.tombstoneOf(ev, &change, v, order.Key).key
		}
		order.AddTo(&all)
	}
	return all, nil
}

// Handle implements stream.Handler. No two messages of a key are sent at the same time, because a target can accept the
// second and reject the first.
func (r *Relay) Handle(ctx context.Context, events []event.Event) (err error) {
	defer r.batch.reset()
	p, send := r.live, r.target.Send
	switch {
	case stream.Redriving(ctx):
		if p = r.redriven; r.dispatcher != nil {
			send = r.dispatcher.redrive
		}
	case stream.Replaying(ctx):
		p = r.replayed
	}
	if r.dispatcher != nil && !stream.Redriving(ctx) {
		err = r.dispatch(ctx, events, p)
	} else {
		err = r.sendRounds(ctx, events, p, send)
	}
	r.sent.Add(uint64(r.batch.stored))
	_, pending := errors.AsType[*stream.PendingError](err)
	_, partial := errors.AsType[*stream.PartialError](err)
	repeated := err != nil && !pending && !partial // all events are handed on again
	if !repeated {
		clear(p.confirmed)
	}
	if err != nil {
		r.batch.confirm(p.confirmed, repeated)
	}
	return err
}

// dispatch sends the messages in independent requests.
func (r *Relay) dispatch(ctx context.Context, events []event.Event, p progress) error {
	if err := r.readDocuments(ctx, events); err != nil {
		return err
	}
	for i := range events {
		if err := r.add(ctx, i, &events[i], p); err != nil {
			return err
		}
	}
	return r.dispatcher.send(ctx, r.batch, p.deliveries)
}

// busyRelays counts the relays of the process that are sending rounds.
var busyRelays atomic.Int32

// eventsPerRound returns how many events a relay encodes during one round. Busy relays share a budget, because the
// garbage collector scans all messages in flight.
func eventsPerRound() int { return min(max(4000/int(busyRelays.Load()), 200), 1000) }

// sendRounds sends rounds until no message is ready. While the target works on a round, it encodes further events.
func (r *Relay) sendRounds(ctx context.Context, events []event.Event, p progress, send func(context.Context, []Message) ([]Rejected, error)) error {
	if err := r.readDocuments(ctx, events); err != nil {
		return err
	}
	busyRelays.Add(1)
	defer busyRelays.Add(-1)
	for added := 0; added < len(events) || len(r.batch.ready) > 0; {
		var rejected []Rejected
		var sendErr, addErr error
		var sending sync.WaitGroup
		if round := r.batch.next(); len(round) > 0 {
			sending.Go(func() { rejected, sendErr = send(ctx, round) })
		}
		for end := min(added+eventsPerRound(), len(events)); added < end && addErr == nil; added++ {
			addErr = r.add(ctx, added, &events[added], p)
		}
		if sending.Wait(); sendErr != nil {
			return sendErr
		}
		if err := cmp.Or(r.batch.answered(rejected), addErr); err != nil {
			return err
		}
	}
	return r.batch.result()
}

// add adds the messages of an event to the batch. If an expression fails, the event is refused and blocks its keys.
func (r *Relay) add(ctx context.Context, index int, ev *event.Event, p progress) (err error) {
	var refusal error
	if err = r.translate(ctx, index, ev, p); err != nil {
		if refusal = fmt.Errorf("event %s: %w", ev.Offset, err); sink.Class(err) != sink.Permanent {
			return refusal
		}
	}
	first, change := len(r.batch.messages), ChangeOf(ev, r.envelopes)
	ownSent := false
	for i := range r.envelopes {
		if err := r.encode(&change, &r.envelopes[i]); err != nil {
			refusal = errors.Join(refusal, fmt.Errorf("event %s: %w", r.envelopes[i].ID, err))
		}
		ownSent = ownSent || i == 0 && len(r.batch.messages) > first
	}
	if r.cfg.Tombstones && ownSent && refusal == nil {
		refusal = r.addTombstone(ev, &change, r.batch.messages[first].order.Key)
	}
	if ownSent && r.mayOvertake(ev) {
		gap := &r.batch.messages[first]
		if d := p.deliveries[messageRef{ev.Offset, gap.id}]; d != nil && d.failures > 0 {
			gap.order = Order{}
		}
	}
	if refusal != nil {
		refusal = secret.HideFromLog(refusal, "no message can be made of the event; the dead letter has the cause")
	}
	r.batch.add(index, ev.Offset, first, refusal, p.confirmed)
	return nil
}

// encode adds the message of an envelope to the batch if it is selected. After an error, that has at least its key.
func (r *Relay) encode(change *Change, e *event.Envelope) error {
	consumer, seen := r.cfg.Consumer, r.cfg.Route.Rename(change, e)
	if !consumer.Wants(seen.Type) {
		return nil
	}
	r.given, r.variables = consumer.Give(*e), variables{envelope: &r.given}
	if consumer.Mode() == consumers.Notification || seen != e { // the rules see the data, and their own names
		*seen, r.variables.envelope = consumer.Cast(*seen), seen
	}
	order, err := r.encoder.order(change, &r.variables)
	if order.Key == "" {
		return err
	}
	m := r.batch.newMessage(e.ID, &order)
	if err != nil {
		return err
	}
	return r.encoder.encode(m, &r.given, &r.variables, change.lacksRow(e))
}

// addTombstone adds the tombstone of a change, if it has one. It follows the events that rules make of the change,
// because these have the same key.
func (r *Relay) addTombstone(ev *event.Event, change *Change, key string) error {
	r.given = r.cfg.Consumer.Cast(*r.cfg.Route.Rename(change, &r.envelopes[0]))
	r.variables = variables{envelope: &r.given}
	t := r.encoder.tombstoneOf(ev, change, &r.variables, key)
	if t.key == "" {
		return nil
	}
	return r.encoder.encodeTombstone(r.batch.newMessage(r.given.ID+"-tombstone", &Order{Key: t.key}), t, &r.variables)
}
