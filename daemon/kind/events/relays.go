package events

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/plan"
)

// RelayPrefix begins the names of the projectors of relays. The name of the consumer follows.
const RelayPrefix = "relay."

// relaying is a relay and the projector that hands events to it.
type relaying struct {
	*stream.Projector
	relay  *relay.Relay
	reader *viewReader // nil without a view
}

// Status implements reads.Replayer. The messages that the target has stored count as writes.
func (r *relaying) Status() projectors.Status {
	s := r.Projector.Status()
	s.Documents = r.relay.Sent()
	return r.reader.addTo(s)
}

func relayNames(cfg *config.Config) (names []string) {
	for name, consumer := range cfg.Events.Consumers {
		if consumer.To != nil {
			names = append(names, RelayPrefix+name)
		}
	}
	return names
}

// OpenRelay opens the target of a consumer and compiles its rules, without connecting. Its error has every problem. It
// returns nil if the consumer has no target.
func OpenRelay(ctx context.Context, name string, c *config.Consumer) (target relay.Target, route *relay.Route, err error) {
	if c.To == nil {
		return nil, nil, nil
	}
	target, opening := openConfiguredTarget(ctx, c.To)
	route, compiling := relay.NewRoute(consumerRules(c))
	if opening != nil {
		opening = fmt.Errorf("to: %w", opening)
	} else {
		opening = target.Capabilities().CheckHeaders(len(c.To.Headers))
	}
	if err := errors.Join(opening, compiling); err != nil {
		if target != nil {
			err = errors.Join(err, target.Close())
		}
		return nil, nil, consumerError(name, err)
	}
	return target, route, nil
}

// openRelay opens a relay, which continues from its checkpoint and with its dead letters.
func (c *consumerObjects) openRelay(ctx context.Context, spec *consumerSpec) (opened *kind.Instance, err error) {
	target, route, err := OpenRelay(ctx, spec.name, &spec.Consumer)
	if err != nil {
		return nil, diag.BadInput(err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, target.Close())
		}
	}()
	for _, warning := range warningsOf(target, spec.To) {
		c.Logger.Warn("setting ignored", "projector", spec.projector, "reason", warning)
	}
	consumer, err := c.consumers.Get(spec.name)
	if err != nil {
		return nil, err
	}
	cfg, sender, err := c.openStream(ctx, spec)
	if err != nil {
		return nil, err
	}
	feed := c.translator.Latest().For(consumer.Wants)
	settings := relay.Config{
		Consumer: consumer, Translator: feed, Route: route, Preset: presetOf(spec.To), Mode: relay.Mode(spec.To.Mode),
		Tombstones: spec.To.Tombstones, KeepsCopy: spec.keepsCopy(sender),
	}
	r := &relaying{reader: readerOf(c, spec)}
	if r.reader != nil {
		settings.Translator, settings.Route = r.reader.feed(&cfg, route, sender)
	} else {
		selectEvents(&cfg, spec, feed, consumer, route, sender)
	}
	r.relay = relay.New(settings, target)
	r.relay.Configure(&cfg)
	r.Projector, err = stream.New(cfg, r.relay, stream.Parts{
		Journal: c.Journal, Control: c.Control, Letters: c.Letters, Schemas: c.Sealing.Schemas, Mirror: c.Mirror, Batches: c.batches,
	}, c.Logger)
	if err != nil {
		return nil, err
	}
	return &kind.Instance{
		Projector: r, Value: &openConsumer{sender: sender}, Release: sender.Close,
		Tasks: []func(context.Context){func(ctx context.Context) { c.ServeStream(ctx, spec.projector, r.Serve) }},
		Close: func() error { return closeRelay(r.relay, target) },
		Backlog: func() plan.Backlog {
			status := r.Status()
			return plan.Backlog{Events: status.LagEvents, Letters: status.Parked}
		},
	}, nil
}

// relayRequestsWait is how long canceled requests have to end before their target is closed under them.
const relayRequestsWait = 5 * time.Second

// closeRelay closes the target of a relay whose context has ended. It returns when no request is open.
func closeRelay(r *relay.Relay, target relay.Target) error {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.Wait()
	}()
	select {
	case <-ended:
	case <-time.After(relayRequestsWait):
	}
	err := target.Close()
	<-ended
	return err
}

// warningsOf returns the settings that a target accepts although they have no effect.
func warningsOf(target relay.Target, to *config.Relay) (warnings []string) {
	if warner, ok := target.(interface{ Warnings() []string }); ok {
		warnings = warner.Warnings()
	}
	if !to.Webhook.IsZero() && to.Topic != "" {
		warnings = append(warnings, "topic has no effect on a webhook; remove it, or send the text in headers")
	}
	return warnings
}

func presetOf(to *config.Relay) relay.Preset {
	if to.Preset == string(relay.Debezium) {
		return relay.Debezium
	}
	return relay.CloudEvents
}

// checkRelays checks the targets and rules of all relays, and connects to the targets without sending anything.
func checkRelays(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c := cfg.Events.Consumers[name]
		target, route, err := OpenRelay(ctx, name, &c)
		problems = append(problems, kind.ProblemsOf("relays", kind.Flatten(err))...)
		if target == nil {
			continue
		}
		at := "events.consumers." + name
		problems = append(problems, impossibleRules("relays", name, &c, route)...)
		for _, warning := range warningsOf(target, c.To) {
			problems = append(problems, kind.Problem{Where: "relays", What: at + ".to: " + warning, Warning: true})
		}
		if checked, ok := target.(interface{ Check(context.Context) error }); ok {
			limited, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
			if err := checked.Check(limited); err != nil {
				problems = append(problems, kind.Problem{Where: "relays", What: at + ".to: " + err.Error(), Fix: sink.Hint(err)})
			}
			cancel()
		}
		if err := target.Close(); err != nil {
			problems = append(problems, kind.Problem{Where: "relays", What: at + ".to: " + err.Error(), Warning: true})
		}
	}
	return problems
}
