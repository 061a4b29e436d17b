package processes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/store/control"
)

// processRecords begins the keys of processRecord in the control store. The name of the process follows.
const processRecords = "processes/"

// processRecord is what the control store has about a deployed process.
type processRecord struct {
	Definition string `json:"definition"` // its hash
	Start      string `json:"start"`      // the event type
	Timeline   string `json:"timeline"`   // of the source
	// Since is from when on events start instances. Recovery reads no older ones.
	Since time.Time `json:"since"`
	// Recover reports that the journal has lost events that the event store must supply.
	Recover bool `json:"recover,omitempty"`
}

// load reads the record of a process, and reports whether the control store has one.
func (r *processRecord) load(ctx context.Context, store control.Store, name string) (found bool, err error) {
	return jsonrecord.Read(ctx, store, processRecords+name, jsonrecord.First, r)
}

// processFeed hands the events of the journal to the decider of a process.
type processFeed struct {
	host            *kind.Host
	pool            *pgxpool.Pool
	rules           *events.Rules
	isStoreCaptured func() bool
	process         *process.Process
	names           *consumers.Names
	policy          config.Policy
	wantedSince     time.Time // when the configuration with the process was read
	decider         *executor.Decider
	rewound         bool // the checkpoint was lost, so the projector begins with the oldest event

	// These are set by open.
	translator    envelopes.Feed
	projector     *stream.Projector
	prepared      chan struct{} // closed when the inputs were recovered for the first time
	redoer        *redoer       // nil if the daemon exits at a gap
	record        processRecord
	storeHasRules bool // rules derive events from rows of the event store
}

// batchEvents is how many events are handled at once. About one in five is an input.
const batchEvents = 4000

// open stores the record and creates the projector. A new process begins after an offset.
func (f *processFeed) open(ctx context.Context, after event.Offset) (err error) {
	h, types := f.host, f.process.Types()
	if f.translator, err = f.rules.Feed(func(name string) bool { return slices.Contains(types, name) }); err != nil {
		return err
	}
	f.storeHasRules = slices.ContainsFunc(f.rules.InForce().Rules, func(r *envelopes.Rule) bool { return r.Table == envelopes.EventStoreTable })
	cfg := stream.Config{Name: f.name(), Source: h.Source, Backoff: backoff.Config{Min: f.policy.BackoffFirst.D(), Max: f.policy.BackoffMax.D()}}
	cfg.Confirm, cfg.Prepare, f.prepared = h.Confirm, f.prepare, make(chan struct{})
	cfg.BatchEvents, cfg.Admit, cfg.OnRefusal, cfg.MaxAttempts = batchEvents, f.admit, stream.Park, 1
	if err := f.position(ctx, after); err != nil {
		return err
	}
	var handler stream.Handler = f
	if h.Guard != nil {
		if f.redoer, err = newRedoer(ctx, f); err != nil {
			return err
		}
		handler = f.redoer
	}
	f.projector, err = stream.New(cfg, handler, stream.Parts{
		Journal: h.Journal, Control: h.Control, Letters: h.Letters, Schemas: h.Sealing.Schemas, Mirror: h.Mirror,
	}, h.Logger)
	return err
}

func (f *processFeed) name() string { return Prefix + f.process.Name }

// position determines where the projector begins. If the event store is not captured yet, the journal will lack the
// events until it is, so they are recovered.
func (f *processFeed) position(ctx context.Context, after event.Offset) error {
	h := f.host
	known, err := f.record.load(ctx, h.Control, f.process.Name)
	if err != nil {
		return err
	}
	if _, err := h.DropUnusable(ctx, f.name()); err != nil {
		return err
	}
	_, continues, err := stream.LoadCheckpoint(ctx, h.Control, f.name())
	if err != nil {
		return err
	}
	if f.record.Start != f.process.Start && !slices.Contains(f.names.Synonyms(f.process.Start), f.record.Start) {
		f.record.Since = f.wantedSince
	}
	f.record.Start = f.process.Start
	lost := known && !continues
	f.rewound = f.rewound || lost
	f.record.Definition, f.record.Recover = f.process.Hash(), f.record.Recover || lost || !f.isStoreCaptured()
	if !known && !continues && !f.process.FromBeginning {
		if err := f.host.PutStreamCheckpoint(ctx, f.name(), after); err != nil {
			return err
		}
	}
	return f.save(ctx)
}

func (f *processFeed) save(ctx context.Context) error {
	return jsonrecord.Write(ctx, f.host.Control, processRecords+f.process.Name, f.record)
}

// failoverCheckInterval is how often the timeline of the source is compared.
const failoverCheckInterval = 5 * time.Second

// run runs the projector until the context ends.
func (f *processFeed) run(ctx context.Context) {
	var serving sync.WaitGroup
	defer serving.Wait()
	serving.Go(func() { f.host.ServeStream(ctx, f.name(), f.projector.Serve) })
	select {
	case <-ctx.Done():
	case <-f.prepared:
	}
	for backoff.Sleep(ctx, failoverCheckInterval) == nil {
		f.retry(ctx, "recover inputs", f.recoverInputs)
	}
}

// prepare recovers the inputs before the projector handles its first event. From then on, run does that.
func (f *processFeed) prepare(ctx context.Context) error {
	select {
	case <-f.prepared:
		return nil
	default:
	}
	if err := f.recoverInputs(ctx); err != nil {
		return fmt.Errorf("recover inputs: %s", err.Error()) // without its class, so that it is always repeated
	}
	close(f.prepared)
	return nil
}

// recoverInputs reads the inputs from the event store if the journal has lost some, or a failover may have lost
// decisions that the checkpoint covers.
func (f *processFeed) recoverInputs(ctx context.Context) error {
	if f.record.Recover && !f.isStoreCaptured() {
		return errors.New("lanternist.events is not captured yet")
	}
	if f.redoer != nil {
		if err := f.redoer.advance(ctx); err != nil {
			return err
		}
	}
	timeline, err := f.decider.Timeline(ctx)
	if err != nil || timeline == f.record.Timeline && !f.record.Recover {
		return err
	}
	if f.record.Recover || f.record.Timeline != "" {
		if err := f.decider.Recover(ctx, f.record.Since); err != nil {
			return err
		}
	}
	f.record.Recover, f.record.Timeline = false, timeline
	return f.save(ctx)
}

// upgrade adapts the waiting instances to the definition.
func (f *processFeed) upgrade(ctx context.Context) {
	f.retry(ctx, "upgrade instances", f.decider.Upgrade)
}

// listEarlierStarts stores which start events are older than the process.
func (f *processFeed) listEarlierStarts(ctx context.Context) {
	if f.redoer != nil {
		f.retry(ctx, "list earlier start events", f.redoer.earlier.store)
	}
}

// retry calls work until it succeeds or the context ends.
func (f *processFeed) retry(ctx context.Context, task string, work func(context.Context) error) {
	waits := backoff.New(backoff.Config{Min: time.Second, Max: 15 * time.Second})
	for err := work(ctx); err != nil && waits.Wait(ctx) == nil; err = work(ctx) {
		f.host.Logger.Warn("retrying", "projector", f.name(), "task", task, "error", err)
	}
}

// admit implements stream.Config.Admit. A recovered change is no input.
func (f *processFeed) admit(ev *event.Event) error {
	if err := f.translator.Admit(ev); err != nil || ev.Transaction.Recovered {
		return err
	}
	return events.AdmitNames(f.names, ev)
}

// Handle implements stream.Handler.
func (f *processFeed) Handle(ctx context.Context, events []event.Event) error {
	return f.handle(ctx, events, func(*event.Event) bool { return false }, f.decide)
}

// decideFunc stores the decisions about some events, and returns the refused ones. It may change the slice.
type decideFunc func(context.Context, []event.Envelope) ([]executor.Refusal, error)

// handle translates the events that are not omitted, and passes them to decide. If that refuses some, it returns a
// *stream.PartialError.
func (f *processFeed) handle(ctx context.Context, events []event.Event, omits func(*event.Event) bool, decide decideFunc) (err error) {
	var found []event.Envelope
	origins, reasons := map[string]int{}, map[int]error{} // the index of each input's event, and why events are refused
	flush := func() error {
		refused, err := decide(ctx, found)
		for _, r := range refused {
			reasons[origins[r.EventID]] = errors.Join(reasons[origins[r.EventID]], r.Err)
		}
		found = nil
		return err
	}
	for i := range events {
		switch ev := &events[i]; {
		case omits(ev):
		case ev.GapTable() != "" && ev.GapTable() != envelopes.EventStoreTable:
			// The event store has nothing that was missed, and the rows of an outbox follow as recovered events.
		case ev.Op == event.Gap:
			f.host.Logger.Warn("the journal has a gap; inputs are read from the event store, and others may be lost unless an outbox sends them again", "projector", f.name())
			if err = flush(); err == nil {
				err = f.decider.Recover(ctx, f.record.Since)
			}
		case !f.skips(ev):
			first := len(found)
			found, err = f.translator.Append(ctx, found, ev)
			for last := len(found) - 1; last >= first && found[last].Failure != nil; last-- {
				reasons[i], found = errors.Join(found[last].Failure, reasons[i]), found[:last]
			}
			for n := first; n < len(found); n++ {
				found[n], origins[found[n].ID] = *f.names.Rename(ev, &found[n]), i
			}
		}
		if err != nil {
			return err
		}
	}
	if err := flush(); err != nil || len(reasons) == 0 {
		return err
	}
	partial := &stream.PartialError{}
	for _, i := range slices.Sorted(maps.Keys(reasons)) {
		why := secret.HideFromLog(reasons[i], "the process cannot take the event; the dead letter has the cause")
		partial.Refused = append(partial.Refused, stream.RefusedEvent{Index: i, Err: why})
	}
	return partial
}

// decide hands events to the decider. Reading the journal again starts no instances for events from before the process.
func (f *processFeed) decide(ctx context.Context, events []event.Envelope) ([]executor.Refusal, error) {
	if f.rewound || stream.Replaying(ctx) {
		events = f.withoutEarlierStarts(events)
	}
	refused, err := f.decider.Offer(ctx, events)
	if errors.Is(err, executor.ErrRetired) { // the feed is about to stop, and its successor gets these events
		<-ctx.Done()
		return nil, context.Cause(ctx)
	}
	return refused, err
}

func (f *processFeed) withoutEarlierStarts(events []event.Envelope) []event.Envelope {
	return slices.DeleteFunc(events, func(e event.Envelope) bool {
		return !f.process.FromBeginning && e.Type == f.process.Start && e.Time.Before(f.record.Since)
	})
}

// skips reports whether an event is a row of the event store that the process does not read. Most rows are, and
// translating them costs more than deciding.
func (f *processFeed) skips(ev *event.Event) bool {
	if f.storeHasRules || ev.Op != event.Insert || ev.Schema == nil || !event.IsEventStore(ev.Schema) {
		return false
	}
	typ, name := ev.Schema.Column("type"), ev.Schema.Column("stream")
	return typ >= 0 && name >= 0 && !f.decider.Reads(string(ev.After.Column(typ).Text), string(ev.After.Column(name).Text))
}
