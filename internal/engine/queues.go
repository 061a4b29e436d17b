package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/queue"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/stream"
)

func queueKind() kind { return kind{open: openQueues, names: queueNames, check: checkQueues} }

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
	queue *queue.Queue
}

// Status implements httpapi.Replayer.
func (p queueProjector) Status() projectors.Status { return p.queue.Status(p.Projector.Status()) }

// Redrive implements httpapi.Redriver.
func (p queueProjector) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	return p.queue.Redrive(ctx, letters)
}

func openQueues(ctx context.Context, h *host) (s service, err error) {
	var queues httpapi.Queues
	var errs []error
	names := queueNames(h.cfg)
	for _, name := range names {
		p, err := openQueue(ctx, h, strings.TrimPrefix(name, queue.Prefix))
		if err != nil {
			errs = append(errs, err)
			continue
		}
		queues, s.projectors = append(queues, p.queue), append(s.projectors, p)
		s.tasks = append(s.tasks,
			func(ctx context.Context) { h.serveStream(ctx, name, p.Run) },
			func(ctx context.Context) { h.serveStream(ctx, name, p.queue.Run) })
	}
	if err := errors.Join(errs...); err != nil {
		return s, err
	}
	s.expose = func(parts *httpapi.Parts) error {
		parts.Queues = queues
		return queue.Register(parts.Metrics, queues)
	}
	return s, forgetQueues(ctx, h, names)
}

func openQueue(ctx context.Context, h *host, name string) (p queueProjector, err error) {
	c := h.cfg.Events.Consumers[name]
	route, err := consumerRoute(name, &c)
	if err != nil {
		return p, badinput.Mark(err)
	}
	consumer, err := h.consumers.Get(name)
	if err != nil {
		return p, err
	}
	translator, err := NewTranslator(h.cfg, h.contracts, h.source, h.Journal, h.tablesNow)
	if err != nil {
		return p, err
	}
	cfg, err := h.consumerStream(ctx, queue.Prefix+name, &c)
	if err != nil {
		return p, err
	}
	p.queue, err = queue.Open(ctx, queue.Config{
		Consumer: consumer, Route: route, Lease: c.Queue.Lease.D(), Attempts: cmp.Or(c.Queue.Attempts, cfg.MaxAttempts),
		Backoff: cfg.Backoff, MaxMessages: c.Queue.MaxMessages,
	}, queue.Parts{
		Journal: h.Journal, Schemas: h.Sealing.Schemas, Translator: translator, Control: h.Control, Letters: h.Letters, Now: time.Now,
	}, h.log)
	if err != nil {
		return p, err
	}
	cfg.Select = func() func(*event.Event) bool { return translator.Candidates(consumer.Wants) }
	p.Projector, err = stream.New(cfg, p.queue, stream.Parts{Journal: h.Journal, Control: h.Control, Mirror: h.Mirror}, h.log)
	return p, err
}

// forgetQueues removes the messages and checkpoints of queues that are no longer configured.
func forgetQueues(ctx context.Context, h *host, configured []string) error {
	removed, err := h.removedStreams(ctx, queue.Prefix, configured)
	if err != nil {
		return err
	}
	for _, name := range removed {
		if err := queue.Forget(ctx, h.Control, strings.TrimPrefix(name, queue.Prefix)); err != nil {
			return err
		}
		if err := stream.Forget(ctx, h.Control, name); err != nil {
			return err
		}
		h.log.Info("queue removed with its messages", "projector", name)
	}
	return nil
}

// checkQueues checks the rules of all queues.
func checkQueues(_ context.Context, cfg *config.Config) (problems []Problem) {
	for _, projector := range queueNames(cfg) {
		name := strings.TrimPrefix(projector, queue.Prefix)
		c := cfg.Events.Consumers[name]
		route, err := consumerRoute(name, &c)
		for _, one := range Flatten(err) {
			problems = append(problems, Problem{Where: "queues", What: one.Error()})
		}
		if err == nil {
			problems = append(problems, impossibleRules("queues", name, &c, route)...)
		}
	}
	return problems
}
