package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/relay"
	"github.com/lanternist/lanternist/internal/relay/targets"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/stream"
)

// relayPrefix begins the names of the projectors of relays. The name of the consumer follows.
const relayPrefix = "relay."

// relaying is a relay and the projector that hands events to it.
type relaying struct {
	*stream.Projector
	relay *relay.Relay
}

// Status implements httpapi.Replayer. The messages that the target has stored count as writes.
func (r *relaying) Status() projectors.Status {
	s := r.Projector.Status()
	s.Documents = r.relay.Sent()
	return s
}

func relayKind() kind { return kind{open: openRelays, names: relayNames, check: checkRelays} }

func relayNames(cfg *config.Config) (names []string) {
	for name, consumer := range cfg.Events.Consumers {
		if consumer.To != nil {
			names = append(names, relayPrefix+name)
		}
	}
	return names
}

func openRelays(ctx context.Context, h *host) (s service, err error) {
	relays, err := newRelays(ctx, h)
	for _, r := range relays {
		s.projectors = append(s.projectors, r)
		s.tasks = append(s.tasks, func(ctx context.Context) { h.serveStream(ctx, r.Name(), r.Serve) })
	}
	return s, err
}

// OpenRelay opens the target of a consumer and compiles its rules, without connecting. Its error has every problem. It
// returns nil if the consumer has no target.
func OpenRelay(ctx context.Context, name string, c *config.Consumer) (target relay.Target, route *relay.Route, err error) {
	if c.To == nil {
		return nil, nil, nil
	}
	kind, url := c.To.Target()
	target, opening := targets.Open(ctx, kind, relayAddress(url, c.To))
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

// relayAddress returns the settings that concern a relay's target.
func relayAddress(url string, to *config.Relay) relay.Address {
	address := relay.Address{
		URL: url, Secret: to.Secret.Reveal(), Endpoint: to.Endpoint, Mode: relay.Mode(to.Mode), Timeout: time.Duration(to.Timeout),
		Concurrency: to.Concurrency, Tombstones: to.Tombstones,
	}
	if len(to.SecretHeaders) > 0 {
		address.SecretHeaders = map[string]string{}
	}
	for name, value := range to.SecretHeaders {
		address.SecretHeaders[name] = value.Reveal()
	}
	return address
}

// newRelays opens the relays of all consumers. They are closed with the deployment.
func newRelays(ctx context.Context, h *host) (all []*relaying, err error) {
	var translator *domain.Translator // of all relays
	batches := &stream.SharedBatches{}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(h.cfg.Events.Consumers)) {
		c := h.cfg.Events.Consumers[name]
		target, route, err := OpenRelay(ctx, name, &c)
		if err != nil || target == nil {
			errs = append(errs, err)
			continue
		}
		h.OnClose(target.Close)
		for _, warning := range warningsOf(target, c.To) {
			h.log.Warn("setting ignored", "projector", relayPrefix+name, "reason", warning)
		}
		if translator == nil {
			if translator, err = NewTranslator(h.cfg, h.contracts, h.source, h.Journal, h.tablesNow); err != nil {
				return nil, err
			}
		}
		consumer, err := h.consumers.Get(name)
		if err != nil {
			return nil, err
		}
		r := &relaying{relay: relay.New(relay.Config{
			Consumer: consumer, Translator: translator, Route: route, Preset: presetOf(c.To), Mode: relay.Mode(c.To.Mode),
			Tombstones: c.To.Tombstones,
		}, target)}
		cfg, err := h.consumerStream(ctx, relayPrefix+name, &c)
		if err != nil {
			return nil, err
		}
		r.relay.Configure(&cfg)
		h.OnClose(func() error {
			r.relay.Wait()
			return nil
		})
		r.Projector, err = stream.New(cfg, r.relay, stream.Parts{
			Journal: h.Journal, Control: h.Control, Letters: h.Letters, Schemas: h.Sealing.Schemas, Mirror: h.Mirror, Batches: batches,
		}, h.log)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, badinput.Mark(err)
	}
	return all, h.forgetRelays(ctx)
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

// forgetRelays removes the checkpoints of relays that are not configured any more. One that is configured again begins
// as a new one.
func (h *host) forgetRelays(ctx context.Context) error {
	gone, err := h.removedStreams(ctx, relayPrefix, relayNames(h.cfg))
	for _, name := range gone {
		err = errors.Join(err, stream.Forget(ctx, h.Control, name))
	}
	return err
}

// checkRelays checks the targets and rules of all relays, and connects to the targets without sending anything.
func checkRelays(ctx context.Context, cfg *config.Config) (problems []Problem) {
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c := cfg.Events.Consumers[name]
		target, route, err := OpenRelay(ctx, name, &c)
		for _, one := range Flatten(err) {
			problems = append(problems, Problem{Where: "relays", What: one.Error()})
		}
		if target == nil {
			continue
		}
		at := "events.consumers." + name
		problems = append(problems, impossibleRules("relays", name, &c, route)...)
		for _, warning := range warningsOf(target, c.To) {
			problems = append(problems, Problem{Where: "relays", What: at + ".to: " + warning, Warning: true})
		}
		if checked, ok := target.(interface{ Check(context.Context) error }); ok {
			limited, cancel := context.WithTimeout(ctx, CheckTimeout)
			if err := checked.Check(limited); err != nil {
				problems = append(problems, Problem{Where: "relays", What: at + ".to: " + err.Error(), Fix: projectors.Hint(err)})
			}
			cancel()
		}
		if err := target.Close(); err != nil {
			problems = append(problems, Problem{Where: "relays", What: at + ".to: " + err.Error(), Warning: true})
		}
	}
	return problems
}
