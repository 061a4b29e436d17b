package events

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// consumerPrefix begins the names of the consumers that read events through the API.
const consumerPrefix = "consumer."

// ConsumerKind has the entries of events.consumers. Each is a plain consumer, a relay or a queue.
func ConsumerKind() kind.Kind {
	return kind.Kind{
		Names: func(cfg *config.Config) []string { return slices.Concat(relayNames(cfg), queueNames(cfg)) },
		Check: func(ctx context.Context, cfg *config.Config) []kind.Problem {
			return slices.Concat(checkRelays(ctx, cfg), checkQueues(cfg), checkLedgers(ctx, cfg))
		},
		Adopt:    func(running, next *config.Config) { running.Events.Consumers = next.Events.Consumers },
		Describe: describeConsumers,
	}
}

// consumerObject returns the name of the object of a consumer.
func consumerObject(name string, c *config.Consumer) string {
	switch {
	case c.To != nil:
		return RelayPrefix + name
	case c.Queue != nil:
		return queue.Prefix + name
	}
	return consumerPrefix + name
}

// onlyConsumer returns a copy of a configuration without the other consumers.
func onlyConsumer(cfg *config.Config, name string) *config.Config {
	narrow := *cfg
	narrow.Events.Consumers = map[string]config.Consumer{name: cfg.Events.Consumers[name]}
	return &narrow
}

func describeConsumers(cfg *config.Config) (all []plan.Object, err error) {
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		o, err := describeConsumer(cfg, name)
		if err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	return all, nil
}

func describeConsumer(cfg *config.Config, name string) (plan.Object, error) {
	c := cfg.Events.Consumers[name]
	o, err := kind.DescribeObject(onlyConsumer(cfg, name), consumerObject(name, &c), "events.consumers")
	if c.Pattern != nil { // the settings show neither nulls nor the types of values
		text, encoding := json.Marshal(c.Pattern)
		o.Secrets["events.consumers."+name+".pattern"] = fmt.Sprint(string(text), encoding)
	}
	if c.View == "" {
		o.Rules = DigestRules(cfg)
	}
	if c.To != nil {
		o.Succeeds = queue.Prefix + name
	} else if c.Queue != nil {
		o.Succeeds = RelayPrefix + name
	}
	return o, err
}

// consumerObjects makes and removes the objects of consumers.
type consumerObjects struct {
	*kind.Host
	rules     *Rules
	consumers *consumers.Set
	ledgers   *ledgers

	// All relays share these.
	batches    *stream.SharedBatches
	translator *envelopes.Translator
}

// openConsumer is the value of the instance of a relay or a queue.
type openConsumer struct {
	sender *consumers.Sender
	queue  *queue.Queue // nil for a relay
}

// ConsumerParts returns the senders of existing rows and the queues that are open, in the order of their objects.
func ConsumerParts(now kind.State) (senders []*consumers.Sender, queues []*queue.Queue) {
	for _, value := range now.InstanceValues() {
		if c, ok := value.(*openConsumer); ok {
			if senders = append(senders, c.sender); c.queue != nil {
				queues = append(queues, c.queue)
			}
		}
	}
	return senders, queues
}

// consumerSpec has the settings for opening a relay or a queue.
type consumerSpec struct {
	config.Consumer
	kind.Opening
	definition      *kind.Definition
	tables          consumers.Tables
	name, projector string
	policy          config.Policy
	redelivery      config.Duration // of a queue
}

// previousParts returns the sender and the queue of the replaced instance. Both are nil if no instance is replaced.
func (s *consumerSpec) previousParts() openConsumer {
	if s.Previous == nil {
		return openConsumer{}
	}
	return *s.Previous.Value.(*openConsumer)
}

// keepsCopy returns a function that reports whether the consumer keeps a copy of a table. Existing rows and tombstones
// serve that purpose.
func (s *consumerSpec) keepsCopy(sender *consumers.Sender) func() bool {
	configured := s.From == fromExisting || s.To != nil && s.To.Tombstones
	return func() bool { return configured || sender.SendsRows() }
}

// OpenConsumers returns the service that makes consumers, relays and queues. It updates the set when they change.
func OpenConsumers(h *kind.Host, rules *Rules, set *consumers.Set) (kind.Service, error) {
	translator, err := rules.NewTranslator(nil)
	if err != nil {
		return kind.Service{}, err
	}
	c := &consumerObjects{Host: h, rules: rules, consumers: set, batches: &stream.SharedBatches{}, translator: translator}
	c.ledgers = &ledgers{Host: h, views: map[string]*viewLedger{}}
	readers := func(prefix string, open func(context.Context, *consumerSpec) (*kind.Instance, error)) *kind.ObjectKind {
		return &kind.ObjectKind{
			Name: strings.TrimSuffix(prefix, "."),
			Wanted: func(ctx context.Context, t kind.Target) ([]*kind.Definition, error) {
				return c.wanted(ctx, t, prefix, open)
			},
			Stored: func(ctx context.Context) ([]string, error) { return c.stored(ctx, prefix) },
			Forget: c.forget, Finished: c.finished, Detach: c.detach, HasOnlyCopies: c.hasOnlyCopies,
		}
	}
	plain := &kind.ObjectKind{Name: strings.TrimSuffix(consumerPrefix, "."), Adopted: c.updateSet}
	plain.Wanted = func(ctx context.Context, t kind.Target) ([]*kind.Definition, error) {
		return c.wanted(ctx, t, consumerPrefix, func(context.Context, *consumerSpec) (*kind.Instance, error) { return &kind.Instance{}, nil })
	}
	return kind.Service{
		Objects: []*kind.ObjectKind{plain, readers(RelayPrefix, c.openRelay), readers(queue.Prefix, c.openQueue)},
		Tasks:   []func(context.Context){c.ledgers.run},
		Expose: func(parts *httpapi.Parts) error {
			return queue.Register(parts.Metrics, func() []*queue.Queue {
				_, queues := ConsumerParts(h.State())
				return queues
			})
		},
	}, nil
}

// updateSet makes the API give events to consumers as a configuration says.
func (c *consumerObjects) updateSet(cfg *config.Config) {
	next, err := NewConsumers(cfg, c.rules.Contracts())
	if err != nil { // validate has accepted each of them
		c.Logger.Error("consumers not changed", "error", err)
		return
	}
	c.consumers.Update(next)
}

// wanted returns the consumers whose objects have a prefix.
func (c *consumerObjects) wanted(ctx context.Context, t kind.Target, prefix string, open func(context.Context, *consumerSpec) (*kind.Instance, error)) (all []*kind.Definition, err error) {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(t.Config.Events.Consumers)) {
		consumer := t.Config.Events.Consumers[name]
		projector := consumerObject(name, &consumer)
		if !strings.HasPrefix(projector, prefix) {
			continue
		}
		def := &kind.Definition{}
		var tables consumers.Tables
		def.Open = func(ctx context.Context, o kind.Opening) (*kind.Instance, error) {
			return open(ctx, &consumerSpec{
				Consumer: consumer, Opening: o, definition: def, tables: tables, name: name, projector: projector,
				policy: t.Config.Projectors.Policy(projector), redelivery: t.Config.FirstRedelivery(projector),
			})
		}
		if i := slices.IndexFunc(t.Views, func(v *views.Definition) bool { return v.Name == consumer.View }); i >= 0 {
			def.Value = t.Views[i]
		}
		if def.Object, err = describeConsumer(t.Config, name); err != nil {
			return nil, err
		}
		if consumer.View == "" && prefix != consumerPrefix {
			if tables, err = BindColumns(ctx, c.Host, t, def, ColumnsOf(&consumer)); err != nil {
				return nil, err
			}
		}
		if t.File != nil { // at the start, opening reports the problems
			changes := t.Changes(&def.Object)
			if changes {
				def.Warnings, err = c.validate(ctx, t, name)
				kept, reading := c.keptWarnings(ctx, t.Now, &def.Object)
				def.Warnings, errs = append(def.Warnings, kept...), append(errs, err, reading)
			} else { // a migration may have removed a column
				for _, warning := range columnWarnings(&consumer, t.Tables) {
					def.Warnings = append(def.Warnings, t.File.Problem("events.consumers."+name, warning).Error())
				}
			}
			def.Warnings = append(def.Warnings, removedTableWarnings(c.Host, t, name, changes)...)
		}
		if consumer.View != "" { // the same apply may add the sink
			def.Ready = func(kind.State) bool { return c.Sinks.Postgres() != nil }
		} else if t.File != nil && (consumer.From == fromExisting || consumer.From == fromBeginning) {
			def.Ready = func(now kind.State) bool { return now.ObjectStatus(projector).Open != nil || now.HasTables(t.Tables) }
		}
		all = append(all, def)
	}
	return all, errors.Join(errs...)
}

// validate returns the problems of a consumer that apply adds or changes. It connects to no target.
func (c *consumerObjects) validate(ctx context.Context, t kind.Target, name string) (warnings []string, err error) {
	cfg, consumer := onlyConsumer(t.File, name), t.File.Events.Consumers[name]
	types, invalid := LoadContracts(cfg) // the kind of rules reports the error
	errs := []error{nil, checkSinkOfViews(ctx, cfg)}
	if invalid == nil {
		_, errs[0] = NewConsumers(cfg, types)
	}
	if consumer.Queue != nil {
		_, err = consumerRoute(name, &consumer)
		errs = append(errs, err)
	}
	target, _, err := OpenRelay(ctx, name, &consumer)
	if errs = append(errs, err); target != nil {
		for _, warning := range warningsOf(target, consumer.To) {
			warnings = append(warnings, "events.consumers."+name+".to: "+warning)
		}
		errs = append(errs, target.Close())
	}
	if !t.Now.ObjectStatus(consumerObject(name, &consumer)).Wanted {
		errs = append(errs, checkFromExisting(cfg, t.Tables))
	}
	for _, p := range CheckNames(cfg, types, t.Tables) {
		if p.Where == "consumers" {
			warnings = append(warnings, p.What)
		}
	}
	return warnings, errors.Join(errs...)
}

// removedTableWarnings warns of each event type that a consumer stops receiving because its table is removed or
// renamed. If validated is set, it skips the types that validate has already reported.
func removedTableWarnings(h *kind.Host, t kind.Target, name string, validated bool) (warnings []string) {
	for _, table := range t.Now.CapturedTables() {
		names, why := []*row.Schema{table}, "is no longer captured"
		if i := slices.IndexFunc(t.Tables, func(s *row.Schema) bool { return s.OID == table.OID }); i >= 0 {
			present := t.Tables[i].QualifiedName()
			names = slices.DeleteFunc(h.Registry.Versions(table.OID), func(s *row.Schema) bool { return s.QualifiedName() == present })
			why = "is now " + present
		}
		if len(names) == 0 {
			continue
		}
		removed, left := typeNames{all: tableTypes(names)}, knownTypes(t.File, contractsOf(t.File).Types, t.Tables, nil)
		for _, typ := range slices.Sorted(maps.Keys(t.File.Events.Consumers[name].Types)) {
			if removed.has(typ) && !left.has(typ) && (!validated || left.doubt(typ) == "") {
				what := fmt.Sprintf("%s gets no more events of %s, because %s %s", name, typ, names[len(names)-1].QualifiedName(), why)
				warnings = append(warnings, t.File.Problem("events.consumers."+name+".types", what).Error())
			}
		}
	}
	return warnings
}

// stored returns the relays or queues that have a checkpoint, messages or a request for existing rows.
func (c *consumerObjects) stored(ctx context.Context, prefix string) ([]string, error) {
	names, err := c.StoredStreams(ctx, prefix)
	sending, errSending := consumers.StoredRuns(ctx, c.Control)
	names = append(names, slices.DeleteFunc(sending, func(name string) bool { return !strings.HasPrefix(name, prefix) })...)
	if prefix == queue.Prefix && err == nil {
		var queues []string
		queues, err = queue.Stored(ctx, c.Control)
		names = append(names, queues...)
	}
	return names, errors.Join(err, errSending)
}

// forget deletes the stored data of a relay or a queue. Dead letters stay until a person discards them, because they may
// be the only copies of their events.
func (c *consumerObjects) forget(ctx context.Context, projector string) error {
	if name, ok := strings.CutPrefix(projector, queue.Prefix); ok {
		if err := queue.Forget(ctx, c.Control, name); err != nil {
			return err
		}
	}
	if err := errors.Join(consumers.ForgetRun(ctx, c.Control, projector), c.Control.Delete(ctx, BindingRecords+projector)); err != nil {
		return err
	}
	return stream.Forget(ctx, c.Control, projector)
}

// finished returns the offset up to which a relay has sent all events, or a queue's messages are acknowledged. Dead
// letters do not count. The journal may no longer have the events after it. It is 0 if it is not of this journal.
func (c *consumerObjects) finished(ctx context.Context, projector string) (event.Offset, bool, error) {
	cp, found, err := c.position(ctx, projector)
	if !isOfJournal(c.Journal, cp) {
		return 0, found, err
	}
	return cp.Offset, found, err
}

// checkpoint returns the checkpoint of a relay or a queue. A damaged one is found, and belongs to no journal.
func (c *consumerObjects) checkpoint(ctx context.Context, projector string) (stream.Checkpoint, bool, error) {
	cp, found, err := stream.LoadCheckpoint(ctx, c.Control, projector)
	if sink.Class(err) == sink.Fatal {
		return stream.Checkpoint{}, true, nil
	}
	return cp, found, err
}

// position returns the checkpoint of a relay or a queue, moved before the first unacknowledged message.
func (c *consumerObjects) position(ctx context.Context, projector string) (stream.Checkpoint, bool, error) {
	cp, found, err := c.checkpoint(ctx, projector) // first: later messages follow it
	name, isQueue := strings.CutPrefix(projector, queue.Prefix)
	if err != nil || !found || !isQueue {
		return cp, found, err
	}
	first, found, err := queue.FirstOffset(ctx, c.Control, name)
	if found {
		cp.Offset = min(cp.Offset, first-1)
	}
	return cp, true, err
}

// keptWarnings warns if an object continues from kept data, and the journal no longer has the events that follow.
func (c *consumerObjects) keptWarnings(ctx context.Context, now kind.State, o *plan.Object) (warnings []string, err error) {
	for _, kept := range []string{o.Name, o.Succeeds} {
		if !now.ObjectStatus(kept).Kept || now.ObjectStatus(o.Name).Wanted {
			continue
		}
		position := c.position
		if kept == o.Name { // a queue has copies of the events of its own messages
			position = c.checkpoint
		}
		cp, found, err := position(ctx, kept)
		usable := true
		if err == nil && found {
			usable, err = c.CanContinue(cp)
		}
		if err != nil {
			return nil, fmt.Errorf("read the kept data of %s: %w", kept, err)
		}
		if !usable {
			warnings = append(warnings, fmt.Sprintf("%s misses events: the kept position of %s is %s, and the journal no longer has all "+
				"events after it. It gets a gap, and continues with the oldest event of the journal", o.Name, kept, cp.Offset))
		}
	}
	return warnings, nil
}

// openStream returns the configuration of the projector of a relay or a queue, and the sender of its existing rows. It
// gives a new one its checkpoint, and drops one that is unusable.
func (c *consumerObjects) openStream(ctx context.Context, spec *consumerSpec) (cfg stream.Config, sender *consumers.Sender, err error) {
	if sender, err = c.openSender(ctx, spec); err != nil { // first: a request for rows is made only without a checkpoint
		return cfg, nil, err
	}
	cfg = stream.Config{
		Name: spec.projector, Source: c.Source, Start: stream.End(), MaxAttempts: spec.policy.MaxAttempts, Existing: sender, Confirm: c.Confirm,
		Backoff: backoff.Config{Min: spec.policy.BackoffFirst.D(), Max: spec.policy.BackoffMax.D()}, GapAtExpiry: true,
	}
	cp, found, err := c.checkpoint(ctx, spec.projector)
	dropped := found && !isOfJournal(c.Journal, cp)
	if dropped {
		_, err = c.DropUnusable(ctx, spec.projector)
	}
	if err != nil || dropped || spec.Starting && c.StartedOver || spec.From == fromBeginning {
		cfg.Start = stream.Beginning()
		return cfg, sender, err
	}
	return cfg, sender, c.BeginAfter(ctx, spec.projector, spec.After)
}

// isOfJournal reports whether a checkpoint is a position of a journal. The events after it may have expired.
func isOfJournal(j *journal.Journal, cp stream.Checkpoint) bool {
	return cp.JournalID == j.Identity() && cp.Offset <= j.Head().Offset
}
