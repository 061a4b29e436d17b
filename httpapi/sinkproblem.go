package httpapi

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// sinkProblem returns the problem of a read that failed. The sink's own message is only logged, because it may name
// hosts. If the sink seems to have lost data, the projector checks that.
func sinkProblem(ctx context.Context, log *slog.Logger, v *View, p Projector, err error) error {
	if already, ok := errors.AsType[*Problem](err); ok {
		return already
	}
	frozen := traitsOf(p).frozen != nil
	open, refused := errors.AsType[*sink.OpenError](err)
	switch {
	case refused:
		log.Debug("sink not read: its circuit is open", "view", v.name(), "error", err)
		return problem(codeSinkUnavailable, "the sink of view %s has not answered since %s", v.name(), open.Since.UTC().Format(time.RFC3339)).
			retryAfter(open.RetryAfter).passesWithin(reconnectPatience)
	case errors.Is(err, projectors.ErrForeign):
		return problem(codeViewFailed, "view %s cannot be read: %v; %s", v.name(), projectors.ErrForeign, sink.Hint(err))
	case errors.Is(err, query.ErrUpgrading):
		return upgradeProblem(p)
	case errors.Is(err, cache.ErrEvicts):
		p.Recheck()
		return problem(codeViewFailed, "view %s cannot be read: Redis %v; %s", v.name(), cache.ErrEvicts, sink.Hint(err)).
			retryAfter(5 * time.Second)
	case frozen && (errors.Is(err, query.ErrUnavailable) || errors.Is(err, query.ErrNotReady)):
		return problem(codeViewFailed, "the sink has lost view %s; a view as of a moment is not made again automatically; "+
			"remove it with: lanternist rebuild --drop %s", v.name(), v.name())
	case errors.Is(err, views.ErrEvaluate), errors.Is(err, views.ErrTooLarge): // Redis lacks the document, so it was composed
		return problem(codeDocumentFailed, "a requested document of view %s cannot be composed; see: lanternist deadletters list --view %s", v.name(), v.name())
	case errors.Is(err, query.ErrBadQuery):
		return problem(codeInvalidRequest, "%v", err)
	case errors.Is(err, query.ErrCursorExpired):
		return problem(codeCursorExpired, "the cursor has expired: begin with the first page")
	case errors.Is(err, query.ErrUnavailable), errors.Is(err, query.ErrNotReady):
		p.Recheck()
		return notBuilt(v, p)
	case errors.Is(err, query.ErrNoLookup):
		return problem(codeViewBuilding, "view %s is being rebuilt with this lookup", v.name()).retryAfter(5 * time.Second)
	case ctx.Err() != nil && !errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		return problem(codeClientGone, "the client has gone")
	case errors.Is(err, context.DeadlineExceeded):
		log.Debug("sink did not answer in time", "view", v.name(), "error", err)
		return problem(codeTimeout, "the sink of view %s did not answer in time", v.name()).retryAfter(time.Second)
	case sink.Class(err) == sink.Transient:
		log.Debug("read failed", "view", v.name(), "error", err)
		return problem(codeSinkUnavailable, "the sink of view %s cannot be read now", v.name()).retryAfter(time.Second).
			passesWithin(reconnectPatience)
	}
	log.Error("read failed", "view", v.name(), "error", err, "hint", sink.Hint(err))
	return problem(codeInternalError, "the sink of view %s cannot be read; see the log", v.name())
}

// notBuilt answers readers of a view that has no documents yet. It states the reason when the view cannot be built.
func notBuilt(v *View, p Projector) *Problem {
	status := p.Status()
	if status.Error == "" || status.Generation != 0 && status.State != projectors.StateStopped {
		building := problem(codeViewBuilding, "view %s is being built", v.name()).retryAfter(time.Second)
		if status.Generation != 0 && status.State != projectors.StateBuilding {
			return building.passesWithin(reopenPatience)
		}
		return building
	}
	reason := status.Error
	if status.Hint != "" {
		reason += "; " + status.Hint
	}
	return problem(codeViewFailed, "view %s cannot be built: %s", v.name(), reason).retryAfter(5 * time.Second)
}
