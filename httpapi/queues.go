package httpapi

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/diag"
)

// Queues are the queues of a deployment, ordered by name.
type Queues []*queue.Queue

// queueRoutes answers the requests below /v1/queues.
type queueRoutes struct {
	cfg     *route.Config
	log     *slog.Logger
	objects func() Objects
	ending  context.Context
	reads   *reads.Service
}

// QueueInput names a queue.
type QueueInput struct {
	Queue string `path:"queue" maxLength:"256" doc:"Name of a consumer with the setting queue."`
}

type queueStats queue.Stats

type queuesOutput struct {
	Body struct {
		Queues []queueStats `json:"queues" doc:"Ordered by name."`
	}
}

type pullInput struct {
	QueueInput
	Limit int    `query:"limit" minimum:"1" maximum:"1000" default:"10" doc:"How many messages to lease at most."`
	Lease string `query:"lease" maxLength:"16" doc:"How long the worker has the messages, at most 12h. Default: the queue's lease." example:"30s"`
	Wait  string `query:"wait" format:"wait" maxLength:"16" doc:"How long to wait for the first message. Default: not at all." example:"20s"`
}

type pullOutput struct {
	Body struct {
		Messages []queue.Delivery `json:"messages" doc:"Empty if none was available in time."`
		Waiting  int              `json:"waiting" doc:"How many messages of the queue are neither leased nor held."`
	}
}

func registerQueues(api huma.API, s *Server) {
	r := &queueRoutes{cfg: s.cfg, log: s.log, objects: s.objects, ending: s.ending, reads: s.reads}
	post := func(verb, summary string) huma.Operation {
		op := route.Get(verb+"-messages", "/v1/queues/{queue}/"+verb, "queues", summary, 404, 422, 503)
		op.Method = http.MethodPost
		return op
	}
	huma.Register(api, route.Get("list-queues", "/v1/queues", "queues", "List the queues with their numbers of messages"), r.list)
	huma.Register(api, post("pull", "Lease messages"), r.pull)
	huma.Register(api, post("ack", "Remove messages that were processed"), r.ack)
	huma.Register(api, post("nack", "Return messages that failed, and the later messages of their keys"), r.nack)
	huma.Register(api, post("extend", "Extend leases"), r.extend)
}

func (r *queueRoutes) list(context.Context, *struct{}) (*queuesOutput, error) {
	out, queues := &queuesOutput{}, r.objects().Queues
	out.Body.Queues = make([]queueStats, len(queues))
	for i, q := range queues {
		out.Body.Queues[i] = queueStats(q.Stats())
	}
	return out, nil
}

func (r *queueRoutes) find(ctx context.Context, name string) (*queue.Queue, error) {
	var names []string
	for _, q := range r.objects().Queues {
		if q.Name() == name {
			return q, nil
		}
		names = append(names, q.Name())
	}
	if !r.cfg.Allows(ctx, access.Inspect) {
		names = nil
	}
	return nil, route.NewProblem(route.CodeNotFound, "there is no queue %q%s; a consumer in events.consumers becomes one with queue: {}",
		name, diag.Suggestion(name, names))
}

func (r *queueRoutes) pull(ctx context.Context, in *pullInput) (*pullOutput, error) {
	q, err := r.find(ctx, in.Queue)
	if err != nil {
		return nil, err
	}
	lease, err := leaseTime("query.lease", in.Lease, time.Millisecond)
	if err != nil {
		return nil, err
	}
	wait, err := r.cfg.ReadWait(cmp.Or(in.Wait, noWait))
	if err != nil {
		return nil, err
	}
	out, deadline := &pullOutput{}, time.Now().Add(wait)
	for again := true; again && err == nil; {
		out.Body.Messages, err = q.Pull(ctx, in.Limit, lease)
		if again = err == nil && len(out.Body.Messages) == 0 && wait > 0; again {
			again, err = r.await(ctx, q, deadline)
		}
	}
	if err != nil {
		return nil, r.problem(ctx, q, err)
	}
	out.Body.Waiting = q.Stats().Waiting
	return out, nil
}

// await reports whether a message became available before the deadline, and before the server began to stop.
func (r *queueRoutes) await(ctx context.Context, q *queue.Queue, deadline time.Time) (bool, error) {
	leave, err := r.reads.EnterWait()
	if err != nil {
		return false, err
	}
	defer leave()
	ctx, drained := route.UntilDrained(ctx, r.ending)
	defer drained()
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	return q.Wait(ctx) == nil, nil
}

// problem returns the problem of a failed request. The error of a store is only logged, because it may name hosts.
func (r *queueRoutes) problem(ctx context.Context, q *queue.Queue, err error) *route.Problem {
	switch {
	case errors.Is(err, reads.ErrBusy):
		return route.NewProblem(route.CodeOverloaded, "%d requests are waiting already", r.cfg.MaxWaiters).RetryAfter(time.Second)
	case errors.Is(err, queue.ErrClosed):
		return route.NewProblem(route.CodeNotFound, "there is no queue %q any more: it was removed from events.consumers", q.Name())
	case ctx.Err() != nil:
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	}
	r.log.Warn("queue request failed", "error", err)
	return route.NewProblem(route.CodeUnavailable, "queue %s cannot use its stores now; see the log", q.Name()).RetryAfter(time.Second)
}
