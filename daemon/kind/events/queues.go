package events

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/plan"
)

func queueNames(cfg *config.Config) (names []string) {
	for name, consumer := range cfg.Events.Consumers {
		if consumer.Queue != nil {
			names = append(names, queue.Prefix+name)
		}
	}
	slices.Sort(names)
	return names
}

// queueProjector is the projector that fills a queue. The queue owns the dead letters.
type queueProjector struct {
	*stream.Projector
	queue  *queue.Queue
	reader *viewReader // nil without a view
}

// Status implements reads.Replayer.
func (p queueProjector) Status() projectors.Status {
	return p.reader.addTo(p.queue.Status(p.Projector.Status()))
}

// Redrive implements reads.Redriver.
func (p queueProjector) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	return p.queue.Redrive(ctx, letters)
}

// openQueue opens a queue. A changed one is not loaded again, so workers notice nothing but the new settings.
func (c *consumerObjects) openQueue(ctx context.Context, spec *consumerSpec) (*kind.Instance, error) {
	route, err := consumerRoute(spec.name, &spec.Consumer)
	if err != nil {
		return nil, diag.BadInput(err)
	}
	consumer, err := c.consumers.Get(spec.name)
	if err != nil {
		return nil, err
	}
	translator, err := c.rules.Feed(consumer.Wants)
	if err != nil {
		return nil, err
	}
	cfg, sender, err := c.openStream(ctx, spec)
	if err != nil {
		return nil, err
	}
	settings := queue.Config{
		Consumer: consumer, Translator: translator, Route: route, Lease: spec.Queue.Lease.D(), Attempts: cmp.Or(spec.Queue.Attempts, cfg.MaxAttempts),
		Backoff: cfg.Backoff, MaxMessages: spec.Queue.MaxMessages, KeepsCopy: spec.keepsCopy(sender),
	}
	settings.Backoff.Min = spec.redelivery.D()
	reader := readerOf(c, spec)
	if reader != nil {
		settings.Documents, settings.Route = reader.feed(&cfg, route, sender)
	} else {
		selectEvents(&cfg, spec, translator, consumer, route, sender)
	}
	q := spec.previousParts().queue
	if q != nil {
		err = q.Reconfigure(ctx, settings)
	} else {
		q, err = queue.Open(ctx, settings, queue.Parts{
			Journal: c.Journal, Schemas: c.Sealing.Schemas, Control: c.Control, Letters: c.Letters, Now: time.Now,
		}, c.Logger)
	}
	if err != nil {
		return nil, err
	}
	filling, err := stream.New(cfg, q, stream.Parts{Journal: c.Journal, Control: c.Control, Mirror: c.Mirror}, c.Logger)
	if err != nil {
		if spec.Previous == nil {
			q.Close()
		}
		return nil, err
	}
	return &kind.Instance{
		Projector: queueProjector{filling, q, reader}, Value: &openConsumer{sender: sender, queue: q},
		Tasks: []func(context.Context){
			func(ctx context.Context) { c.ServeStream(ctx, spec.projector, filling.Run) },
			func(ctx context.Context) { c.ServeStream(ctx, spec.projector, q.Run) },
		},
		Release: func() {
			sender.Close()
			q.Close()
		},
		Backlog: func() plan.Backlog {
			stats := q.Stats()
			return plan.Backlog{Events: filling.Status().LagEvents, Messages: stats.Waiting + stats.Leased + stats.Held, Letters: c.Letters.Count(spec.projector)}
		},
	}, nil
}

// CheckRoutes checks the rules of all relays and queues. It opens no target.
func CheckRoutes(cfg *config.Config) []kind.Problem {
	return append(checkRoutes(cfg, "relays", slices.Sorted(slices.Values(relayNames(cfg)))), checkQueues(cfg)...)
}

// checkQueues checks the rules of all queues.
func checkQueues(cfg *config.Config) []kind.Problem {
	return checkRoutes(cfg, "queues", queueNames(cfg))
}

func checkRoutes(cfg *config.Config, where string, names []string) (problems []kind.Problem) {
	for _, projector := range names {
		_, name, _ := strings.Cut(projector, ".")
		c := cfg.Events.Consumers[name]
		route, err := consumerRoute(name, &c)
		problems = append(problems, kind.ProblemsOf(where, kind.Flatten(err))...)
		if err == nil {
			problems = append(problems, impossibleRules(where, name, &c, route)...)
		}
	}
	return problems
}
