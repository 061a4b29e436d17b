package httpapi

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/diag"
)

// ExistingRows send existing rows to the relays and queues of a deployment, ordered by the name of the consumer.
type ExistingRows []*consumers.Sender

// existingRoutes answers requests to send existing rows.
type existingRoutes struct {
	log     *slog.Logger
	objects func() Objects
}

// ConsumerInput names a relay or a queue.
type ConsumerInput struct {
	Consumer string `path:"consumer" maxLength:"256" doc:"Name of a consumer with the setting to or queue."`
}

type sendExistingInput struct {
	ConsumerInput
	Tables []string `query:"table,explode" format:"name" maxItems:"64" doc:"Only this table, such as public.orders. May be repeated. Default: all tables whose existing rows the consumer reads."`
}

type existingRowsBody consumers.RunStatus

func (r *existingRoutes) register(api huma.API) {
	const path = "/v1/consumers/{consumer}/existing-rows"
	send := route.Start("send-existing-rows", path, "events", "Send the rows that tables have now to a relay or a queue", 404, 409, 422, 503)
	huma.Register(api, send, r.send)
	huma.Register(api, route.Get("get-existing-rows", path, "events", "Read the progress of the latest request for existing rows", 404), r.get)
	cancel := route.Get("cancel-existing-rows", path, "events", "Stop sending existing rows", 404, 409, 503)
	cancel.Method = http.MethodDelete
	huma.Register(api, cancel, r.cancel)
}

func (r *existingRoutes) find(name string) (*consumers.Sender, error) {
	var names []string
	for _, s := range r.objects().ExistingRows {
		if s.Consumer() == name {
			return s, nil
		}
		names = append(names, s.Consumer())
	}
	return nil, route.NewProblem(route.CodeNotFound, "there is no relay or queue %q in events.consumers%s", name, diag.Suggestion(name, names))
}

func (r *existingRoutes) send(ctx context.Context, in *sendExistingInput) (*jobResponse[existingRowsBody], error) {
	s, err := r.find(in.Consumer)
	if err != nil {
		return nil, err
	}
	if err := s.Start(ctx, in.Tables); err != nil {
		return nil, r.problem(in.Consumer, err)
	}
	status, _ := s.Status()
	return &jobResponse[existingRowsBody]{Location: "/v1/consumers/" + url.PathEscape(in.Consumer) + "/existing-rows", Body: existingRowsBody(status)}, nil
}

func (r *existingRoutes) get(_ context.Context, in *ConsumerInput) (*response[existingRowsBody], error) {
	s, err := r.find(in.Consumer)
	if err != nil {
		return nil, err
	}
	status, requested := s.Status()
	if !requested {
		return nil, route.NewProblem(route.CodeJobNotFound, "existing rows were never requested for %s", in.Consumer)
	}
	return &response[existingRowsBody]{Body: existingRowsBody(status)}, nil
}

func (r *existingRoutes) cancel(ctx context.Context, in *ConsumerInput) (*response[existingRowsBody], error) {
	s, err := r.find(in.Consumer)
	if err != nil {
		return nil, err
	}
	if err := s.Cancel(ctx); err != nil {
		return nil, r.problem(in.Consumer, err)
	}
	return r.get(ctx, in)
}

func (r *existingRoutes) problem(consumer string, err error) error {
	_, refused := errors.AsType[*consumers.RefusedError](err)
	switch {
	case refused:
		return route.NewProblem(route.CodeInvalidRequest, "%s: %v", consumer, err)
	case errors.Is(err, consumers.ErrSenderClosed):
		return route.NewProblem(route.CodeNotFound, "%s: %v", consumer, err)
	case errors.Is(err, consumers.ErrRunning):
		return route.NewProblem(route.CodeJobRunning, "%v to %s; wait for the end, or run: lanternist existing-rows cancel %s", err, consumer, consumer)
	case errors.Is(err, consumers.ErrNotRunning):
		return route.NewProblem(route.CodeConflict, "%v to %s", err, consumer)
	}
	r.log.Warn("request for existing rows not stored", "consumer", consumer, "error", err)
	return route.NewProblem(route.CodeUnavailable, "the control store did not store the request; see the daemon's log, and try again")
}
