package reads

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// sinkProblem returns the problem of a read that failed. The sink's own message is only logged, because it may name
// hosts. If the sink seems to have lost data, the projector checks that.
func sinkProblem(ctx context.Context, log *slog.Logger, v *View, p Projector, err error) error {
	if already, ok := errors.AsType[*route.Problem](err); ok {
		return already
	}
	frozen := traitsOf(p).frozen != nil
	open, refused := errors.AsType[*sink.OpenError](err)
	switch {
	case refused:
		log.Debug("sink not read: its circuit is open", "view", v.Name(), "error", err)
		return route.NewProblem(route.CodeSinkUnavailable, "the sink of view %s has not answered since %s", v.Name(), open.Since.UTC().Format(time.RFC3339)).
			RetryAfter(open.RetryAfter).PassesWithin(reconnectPatience)
	case errors.Is(err, projectors.ErrForeign):
		return route.NewProblem(route.CodeViewFailed, "view %s cannot be read: %v; %s", v.Name(), projectors.ErrForeign, sink.Hint(err))
	case errors.Is(err, query.ErrUpgrading):
		return upgradeProblem(p)
	case errors.Is(err, cache.ErrEvicts):
		p.Recheck()
		return route.NewProblem(route.CodeViewFailed, "view %s cannot be read: Redis %v; %s", v.Name(), cache.ErrEvicts, sink.Hint(err)).
			RetryAfter(5 * time.Second)
	case frozen && (errors.Is(err, query.ErrUnavailable) || errors.Is(err, query.ErrNotReady)):
		return route.NewProblem(route.CodeViewFailed, "the sink has lost view %s; a view as of a moment is not made again automatically; "+
			"remove it with: lanternist rebuild --drop %s", v.Name(), v.Name())
	case errors.Is(err, views.ErrEvaluate), errors.Is(err, views.ErrTooLarge): // Redis lacks the document, so it was composed
		return route.NewProblem(route.CodeDocumentFailed, "a requested document of view %s cannot be composed; see: lanternist deadletters list --view %s", v.Name(), v.Name())
	case errors.Is(err, query.ErrBadQuery):
		return route.NewProblem(route.CodeInvalidRequest, "%v", err)
	case errors.Is(err, query.ErrCursorExpired):
		return route.NewProblem(route.CodeCursorExpired, "the cursor has expired: begin with the first page")
	case errors.Is(err, query.ErrUnavailable), errors.Is(err, query.ErrNotReady):
		p.Recheck()
		return notBuilt(v, p)
	case errors.Is(err, query.ErrNoLookup):
		return route.NewProblem(route.CodeViewBuilding, "view %s is being rebuilt with this lookup", v.Name()).RetryAfter(5 * time.Second)
	case ctx.Err() != nil && !errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	case errors.Is(err, context.DeadlineExceeded):
		log.Debug("sink did not answer in time", "view", v.Name(), "error", err)
		return route.NewProblem(route.CodeTimeout, "the sink of view %s did not answer in time", v.Name()).RetryAfter(time.Second)
	case sink.Class(err) == sink.Transient:
		log.Debug("read failed", "view", v.Name(), "error", err)
		return route.NewProblem(route.CodeSinkUnavailable, "the sink of view %s cannot be read now", v.Name()).RetryAfter(time.Second).
			PassesWithin(reconnectPatience)
	}
	log.Error("read failed", "view", v.Name(), "error", err, "hint", sink.Hint(err))
	return route.NewProblem(route.CodeInternalError, "the sink of view %s cannot be read; see the log", v.Name())
}

// notBuilt answers readers of a view that has no documents yet. It states the reason when the view cannot be built.
func notBuilt(v *View, p Projector) *route.Problem {
	status := p.Status()
	if status.Error == "" || status.Generation != 0 && status.State != projectors.StateStopped {
		building := route.NewProblem(route.CodeViewBuilding, "view %s is being built", v.Name()).RetryAfter(time.Second)
		if status.Generation != 0 && status.State != projectors.StateBuilding {
			return building.PassesWithin(reopenPatience)
		}
		return building
	}
	reason := status.Error
	if status.Hint != "" {
		reason += "; " + status.Hint
	}
	return route.NewProblem(route.CodeViewFailed, "view %s cannot be built: %s", v.Name(), reason).RetryAfter(5 * time.Second)
}
