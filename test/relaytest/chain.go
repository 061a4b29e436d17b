package relaytest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/test/devstack"
)

// projector is the name of a chain's projector.
const projector = "relay.test"

// Chain is what a relay needs in the daemon: a journal, a control store and dead letters, in a folder of the test.
type Chain struct {
	t       testing.TB
	Journal *journal.Journal
	Letters *deadletter.Store
	// Appended is the number of events so far. They have the ids e1, e2 and so on.
	Appended int
	// BatchEvents is how many events a relay gets at once. Default 20.
	BatchEvents int
	// HoldEvents is stream.Config.HoldEvents.
	HoldEvents int
	// Confirm is stream.Config.Confirm.
	Confirm func(context.Context) error
	// Config has the preset, the mode and the tombstones of the relays that are started later.
	Config relay.Config

	relay      *relay.Relay // the last one
	control    control.Store
	consumer   *consumers.Consumer
	translator *envelopes.Translator
	source     event.Source
}

// Event is an event to append: its subject, and its data in JSON.
type Event struct{ Subject, Data string }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// NewChain returns a chain without events. Everything is closed at the end of the test.
func NewChain(t testing.TB) *Chain {
	t.Helper()
	log, dir := slog.New(slog.DiscardHandler), t.TempDir()
	c := &Chain{t: t, BatchEvents: 20, source: event.Source{SystemID: "7351234567890123456", Database: "shop"}}
	c.Config.FirstRetry = time.Hour // letters stay as they are, unless a test asks for retries
	var err error
	c.control, err = control.OpenPebble(filepath.Join(dir, "control"), log)
	must(t, err)
	t.Cleanup(func() { must(t, c.control.Close()) })
	engine, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{}, log)
	must(t, err)
	c.Journal, err = journal.Open(t.Context(), engine, Tables{}, journal.Config{}, log)
	must(t, err)
	t.Cleanup(func() { must(t, c.Journal.Close()) })
	c.Letters, err = deadletter.Open(t.Context(), c.control)
	must(t, err)
	c.translator, err = envelopes.New(envelopes.Config{}, c.source, c.Journal)
	must(t, err)
	c.SetMode(consumers.State)
	return c
}

// Restore writes keys into the control store, and reads the dead letters again.
func (c *Chain) Restore(stored map[string][]byte) {
	c.t.Helper()
	for key, value := range stored {
		must(c.t, c.control.Put(c.t.Context(), key, value))
	}
	var err error
	c.Letters, err = deadletter.Open(c.t.Context(), c.control)
	must(c.t, err)
}

// SetMode sets the consumer's mode for the relays that are started later.
func (c *Chain) SetMode(mode consumers.Mode) {
	c.t.Helper()
	registry, err := contracts.Load(contracts.Config{})
	must(c.t, err)
	set, err := consumers.New(map[string]consumers.Config{"test": {Mode: mode}}, registry)
	must(c.t, err)
	c.consumer, err = set.Get("test")
	must(c.t, err)
}

// Append appends a transaction of events.
func (c *Chain) Append(events ...Event) {
	c.t.Helper()
	var all []event.Event
	for i, e := range events {
		all = append(all, event.Event{Op: event.Message, Prefix: envelopes.MessagePrefix, Ordinal: uint32(i), Content: fmt.Appendf(nil,
			`{"event_id":"e%d","type":"order.placed","subject":%q,"data":%s}`, c.Appended+1+i, e.Subject, e.Data)})
	}
	c.commit(all)
}

// AppendChanges appends a transaction of changes, in the forms that Changes reads.
func (c *Chain) AppendChanges(changes ...string) {
	c.t.Helper()
	c.commit(Changes(changes...))
}

func (c *Chain) commit(events []event.Event) {
	c.t.Helper()
	if len(events) == 0 {
		return
	}
	n := c.Appended + 1
	c.Appended += len(events)
	_, err := c.Journal.Append(c.t.Context(), []journal.Part{{Complete: true, Events: events,
		XID: uint32(n), CommitLSN: pglogrepl.LSN(n * 1000), EndLSN: pglogrepl.LSN(n*1000 + 50), CommitTime: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}})
	must(c.t, err)
}

// Sent returns how many messages the last relay has counted as sent.
func (c *Chain) Sent() uint64 { return c.relay.Sent() }

func (c *Chain) open(target relay.Target, rules relay.Rules) (*relay.Relay, *stream.Projector) {
	c.t.Helper()
	route, err := relay.NewRoute(rules)
	must(c.t, err)
	c.Config.Consumer, c.Config.Translator, c.Config.Route = c.consumer, c.translator, route
	r := relay.New(c.Config, target)
	c.relay = r
	cfg := stream.Config{Name: projector, Source: c.source, Backoff: backoff.Config{Min: time.Microsecond, Max: time.Millisecond}}
	cfg.Confirm = c.Confirm
	r.Configure(&cfg)
	cfg.BatchEvents, cfg.HoldEvents = c.BatchEvents, c.HoldEvents
	p, err := stream.New(cfg, r, stream.Parts{Journal: c.Journal, Control: c.control, Letters: c.Letters, Schemas: Tables{}}, slog.New(slog.DiscardHandler))
	must(c.t, err)
	return r, p
}

// Run runs a relay until it ends by itself, and returns its error.
func (c *Chain) Run(target relay.Target, rules relay.Rules) error {
	c.t.Helper()
	r, p := c.open(target, rules)
	defer p.Close()
	defer r.Wait()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	return p.Serve(ctx)
}

// Start runs a relay until stop is called. A later one continues where it has ended.
func (c *Chain) Start(target relay.Target, rules relay.Rules) (p *stream.Projector, stop func()) {
	c.t.Helper()
	r, p := c.open(target, rules)
	ctx, cancel := context.WithCancel(c.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- p.Serve(ctx) }()
	return p, func() {
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			c.t.Errorf("the projector ended: %v", err)
		}
		r.Wait()
		p.Close()
	}
}

// Finish waits until every event is sent or held.
func (c *Chain) Finish(p *stream.Projector) {
	c.t.Helper()
	devstack.Eventually(c.t, 2*time.Minute, func() error {
		s := p.Status()
		if s.State == projectors.StateStopped && s.Error != "" {
			c.t.Fatalf("the relay has stopped: %s", s.Error)
		}
		if head := c.Journal.Head().Offset; s.Offset < head {
			return fmt.Errorf("the relay is at %s, the journal at %s: %s", s.Offset, head, s.Error)
		}
		return nil
	})
}

// Held returns the dead letters, in the order of their events: those that were refused, and those that wait behind them.
func (c *Chain) Held() (refused, waiting []deadletter.Letter) {
	c.t.Helper()
	must(c.t, c.Letters.List(c.t.Context(), deadletter.Filter{Projector: projector}, func(l deadletter.Letter) error {
		if l.Class == deadletter.Waiting {
			waiting = append(waiting, l)
		} else {
			refused = append(refused, l)
		}
		return nil
	}))
	return refused, waiting
}
