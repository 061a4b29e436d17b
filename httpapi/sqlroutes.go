package httpapi

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi/route"
)

// sqlRoutes is a group of routes that use Lanternist's tables in the source. They share a time limit and the
// answers to database errors.
type sqlRoutes struct {
	api      huma.API
	tag      string
	log      *slog.Logger
	timeout  time.Duration
	disabled string // why all routes answer 501; "" if they work
}

func (g *sqlRoutes) operation(id, method, path, summary string, statuses ...int) huma.Operation {
	op := route.Get(id, path, g.tag, summary, append(statuses, 501, 503, 504)...)
	op.Method = method
	return op
}

// sqlRoute registers a handler that returns the body of its answer.
func sqlRoute[I, O any](g *sqlRoutes, op huma.Operation, handle func(context.Context, *I) (O, error)) {
	huma.Register(g.api, op, func(ctx context.Context, in *I) (*response[O], error) {
		out := &response[O]{}
		return out, g.do(ctx, func(ctx context.Context) (err error) {
			out.Body, err = handle(ctx, in)
			return err
		})
	})
}

// notMigrated has the SQLSTATEs of a missing schema, table, function and privilege.
var notMigrated = []string{"3F000", "42P01", "42883", "42501"}

// do runs a handler and converts its error to a problem. Unknown errors are only logged, because they may name hosts.
func (g *sqlRoutes) do(ctx context.Context, handle func(context.Context) error) error {
	if g.disabled != "" {
		return route.NewProblem(route.CodeNotConfigured, "%s", g.disabled)
	}
	ctx, cancel := context.WithTimeout(ctx, g.timeout)
	defer cancel()
	err := handle(ctx)
	if _, converted := errors.AsType[huma.StatusError](err); converted || err == nil {
		return err
	}
	pg, fromDatabase := errors.AsType[*pgconn.PgError](err)
	switch {
	case errors.Is(err, executor.ErrNotFound):
		return route.NewProblem(route.CodeNotFound, "%v", err)
	case errors.Is(err, executor.ErrRefused):
		return route.NewProblem(route.CodeConflict, "%v", err)
	case errors.Is(err, inspect.ErrBuilding):
		return route.NewProblem(route.CodeUnavailable, "%v", err).RetryAfter(time.Second)
	case errors.Is(err, executor.ErrInvalid), errors.Is(err, eventstore.ErrStored), errors.Is(err, eventstore.ErrInvalid):
		return route.NewProblem(route.CodeInvalidRequest, "%v", err)
	case fromDatabase && strings.HasPrefix(pg.Code, "22"):
		return route.NewProblem(route.CodeInvalidRequest, "%s", pg.Message)
	case errors.Is(err, eventstore.ErrNotInstalled), fromDatabase && slices.Contains(notMigrated, pg.Code):
		return route.NewProblem(route.CodeNotConfigured, "the source lacks a migration or a privilege for %s; run: lanternist migrations apply", g.tag)
	case errors.Is(err, context.DeadlineExceeded):
		return route.NewProblem(route.CodeTimeout, "the source did not answer in time").RetryAfter(time.Second)
	case ctx.Err() != nil:
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	}
	g.log.Error("request failed", "resource", g.tag, "error", err)
	return route.NewProblem(route.CodeUnavailable, "%s cannot be used now; see the log", g.tag).RetryAfter(time.Second)
}
