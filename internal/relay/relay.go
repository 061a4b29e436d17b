package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/consumers"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/stream"
)

// Config configures a Relay. Consumer, Translator and Route are required.
type Config struct {
	Consumer   *consumers.Consumer // decides which types are sent, and in which version
	Translator *domain.Translator
	Route      *Route
	Preset     Preset
	Mode       Mode
	Tombstones bool // a tombstone follows the event that ends a key
}

// Relay sends the events of one consumer to a target. It is the handler of a stream projector with the refusal Hold.
type Relay struct {
	cfg     Config
	target  Target
	encoder *encoder
	batch   *batch
	// Buffers of Handle.
	envelopes []event.Envelope
	messages  []*Message
	given     event.Envelope
	variables variables
	// confirmed has the ids of messages that the target has stored and whose events are handed on again, because of other
	// messages. So they are not sent twice. Replays have their own.
	confirmed, replayed map[string]bool
}

var _ stream.Handler = (*Relay)(nil)

// New returns a relay to an open target.
func New(cfg Config, target Target) *Relay {
	limits := target.Capabilities()
	if cfg.Mode == Structured {
		limits.Binding.Prefix = ""
	}
	return &Relay{
		cfg: cfg, target: target, encoder: newEncoder(cfg.Route, cfg.Preset, limits.Binding), batch: newBatch(limits),
		confirmed: map[string]bool{}, replayed: map[string]bool{},
	}
}

// Configure sets what the relay needs of its projector.
func (r *Relay) Configure(cfg *stream.Config) {
	cfg.OnRefusal, cfg.Keys = stream.Hold, r.keys
	cfg.Select = func() func(*event.Event) bool { return r.cfg.Translator.Candidates(r.cfg.Consumer.Wants) }
	cfg.BatchEvents = min(max(1000, 8*r.batch.limits.MaxMessages), 16_000) // several full rounds
}

// Close closes the target. No call of Handle may be in progress.
func (r *Relay) Close() error { return r.target.Close() }

// keys returns the keys of the messages of an event, without encoding them.
func (r *Relay) keys(ctx context.Context, ev *event.Event) (keys []string, err error) {
	envelopes, err := r.cfg.Translator.Append(ctx, nil, ev)
	if err != nil && projectors.Class(err) != projectors.Permanent {
		return nil, fmt.Errorf("event %s: %w", ev.Offset, err)
	}
	for _, e := range envelopes {
		if !r.cfg.Consumer.Wants(e.Type) {
			continue
		}
		e = r.cfg.Consumer.Cast(e)
		if key, _ := r.encoder.key(&variables{envelope: &e}); key != "" { // Handle reports the error
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// Handle implements stream.Handler. It sends the messages of the events in rounds: each round has at most one message of
// a key, because a target can accept the second of two messages and reject the first.
func (r *Relay) Handle(ctx context.Context, events []event.Event) error {
	confirmed := r.confirmed
	if stream.Replaying(ctx) {
		confirmed = r.replayed
	}
	defer r.batch.reset()
	if err := r.sendAll(ctx, events, confirmed); err != nil {
		r.batch.confirm(confirmed, func(int) bool { return true })
		return err
	}
	clear(confirmed)
	return r.batch.result(confirmed)
}

// busyRelays counts the relays of the process that are sending.
var busyRelays atomic.Int32

// eventsPerRound returns how many events a relay encodes during one round. Busy relays share a budget, because the
// garbage collector scans all messages in flight.
func eventsPerRound() int { return min(max(4000/int(busyRelays.Load()), 200), 1000) }

// sendAll sends rounds until no message is ready. While the target works on a round, it encodes further events.
func (r *Relay) sendAll(ctx context.Context, events []event.Event, confirmed map[string]bool) error {
	busyRelays.Add(1)
	defer busyRelays.Add(-1)
	for added := 0; added < len(events) || len(r.batch.ready) > 0; {
		var rejected []Rejected
		var sendErr, addErr error
		var sending sync.WaitGroup
		if round := r.batch.next(); len(round) > 0 {
			sending.Go(func() { rejected, sendErr = r.target.Send(ctx, round) })
		}
		for end := min(added+eventsPerRound(), len(events)); added < end && addErr == nil; added++ {
			addErr = r.add(ctx, added, &events[added], confirmed)
		}
		if sending.Wait(); sendErr != nil {
			return sendErr
		}
		if err := cmp.Or(r.batch.answered(rejected), addErr); err != nil {
			return err
		}
	}
	return nil
}

// add adds the messages of an event to the batch. If an expression fails, the event is refused and blocks its keys.
func (r *Relay) add(ctx context.Context, index int, ev *event.Event, confirmed map[string]bool) (err error) {
	r.messages = r.messages[:0]
	if r.envelopes, err = r.cfg.Translator.Append(ctx, r.envelopes[:0], ev); err != nil {
		if err = fmt.Errorf("event %s: %w", ev.Offset, err); projectors.Class(err) != projectors.Permanent {
			return err
		}
		r.batch.refused[index] = err
	}
	for i := range r.envelopes {
		if err := r.encode(&r.envelopes[i]); err != nil {
			r.batch.refused[index] = errors.Join(r.batch.refused[index], fmt.Errorf("event %s: %w", r.envelopes[i].ID, err))
		}
	}
	for i := range r.messages {
		r.batch.add(index, r.messages[i], confirmed[r.messages[i].ID])
	}
	return nil
}

// encode appends the message of an envelope to r.messages if it is selected. After an error, that has at least its key.
func (r *Relay) encode(e *event.Envelope) error {
	consumer := r.cfg.Consumer
	if !consumer.Wants(e.Type) {
		return nil
	}
	r.given, r.variables = consumer.Give(*e), variables{envelope: &r.given}
	if consumer.Mode() == consumers.Notification { // the rules still see the data
		*e, r.variables.envelope = consumer.Cast(*e), e
	}
	key, err := r.encoder.key(&r.variables)
	if key != "" {
		m := messagePool.Get().(*Message)
		m.Key, r.messages = key, append(r.messages, m)
	}
	if key == "" || err != nil {
		return err
	}
	return r.encoder.encode(r.messages[len(r.messages)-1], &r.given, &r.variables)
}
