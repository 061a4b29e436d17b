package httpapi

import (
	"context"
	"fmt"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/httpapi/route"
)

// LeaseList names leased messages.
type LeaseList struct {
	LeaseIDs []string `json:"lease_ids" maxItems:"1000" nullable:"false" doc:"The lease_id of each message."`
}

type ackInput struct {
	QueueInput
	Body LeaseList
}

type nackInput struct {
	QueueInput
	Body struct {
		LeaseList
		Delay  string `json:"delay,omitempty" maxLength:"16" doc:"When the messages can be pulled again, at most 12h. Default: the projector's backoff." example:"10s"`
		Reason string `json:"reason,omitempty" doc:"Why they failed. A dead letter has the reason of the last attempt."`
	}
}

type extendLeasesInput struct {
	QueueInput
	Body struct {
		LeaseList
		Lease string `json:"lease,omitempty" maxLength:"16" doc:"The new duration, from now, at most 12h. Default: the queue's lease." example:"30s"`
	}
}

type leasesOutput struct {
	Body struct {
		Accepted int                  `json:"accepted" doc:"For how many leases the request took effect."`
		Refused  []queue.RefusedLease `json:"refused" doc:"The other leases."`
	}
}

func (r *queueRoutes) ack(ctx context.Context, in *ackInput) (*leasesOutput, error) {
	return r.changeLeases(ctx, in.Queue, in.Body, func(q *queue.Queue) ([]queue.RefusedLease, error) {
		return q.Ack(ctx, in.Body.LeaseIDs)
	})
}

func (r *queueRoutes) nack(ctx context.Context, in *nackInput) (*leasesOutput, error) {
	var delay *time.Duration
	if in.Body.Delay != "" {
		d, err := leaseTime("body.delay", in.Body.Delay, 0)
		if err != nil {
			return nil, err
		}
		delay = &d
	}
	return r.changeLeases(ctx, in.Queue, in.Body.LeaseList, func(q *queue.Queue) ([]queue.RefusedLease, error) {
		return q.Nack(ctx, in.Body.LeaseIDs, delay, in.Body.Reason)
	})
}

func (r *queueRoutes) extend(ctx context.Context, in *extendLeasesInput) (*leasesOutput, error) {
	lease, err := leaseTime("body.lease", in.Body.Lease, time.Millisecond)
	if err != nil {
		return nil, err
	}
	return r.changeLeases(ctx, in.Queue, in.Body.LeaseList, func(q *queue.Queue) ([]queue.RefusedLease, error) {
		return q.Extend(ctx, in.Body.LeaseIDs, lease)
	})
}

// leaseChange is an ack, a nack or an extension.
type leaseChange func(*queue.Queue) ([]queue.RefusedLease, error)

func (r *queueRoutes) changeLeases(ctx context.Context, name string, list LeaseList, change leaseChange) (*leasesOutput, error) {
	q, err := r.find(ctx, name)
	if err != nil {
		return nil, err
	}
	out := &leasesOutput{}
	if out.Body.Refused, err = change(q); err != nil {
		return nil, r.problem(ctx, q, err)
	}
	out.Body.Accepted = len(list.LeaseIDs) - len(out.Body.Refused)
	return out, nil
}

// leaseTime parses a lease or a delay. It returns 0 for an empty text.
func leaseTime(location, text string, least time.Duration) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < least || d > queue.MaxLease {
		p := route.NewProblem(route.CodeInvalidRequest, "validation failed")
		message := fmt.Sprintf("want a duration from %v to %.0fh, such as 30s", least, queue.MaxLease.Hours())
		p.Errors = []*huma.ErrorDetail{{Location: location, Value: text, Message: message}}
		return 0, p
	}
	return d, nil
}
