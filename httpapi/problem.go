package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Problem is the body of an error: RFC 9457, with a code, and more members for clients that wait.
type Problem struct {
	huma.ErrorModel
	Code    string `json:"code" doc:"The kind of the error. Later releases may add codes: handle an unknown one by its status."`
	Wanted  string `json:"wanted,omitempty" doc:"The position that the answer had to reflect."`
	Reached string `json:"reached,omitempty" doc:"The position that the view has reached."`
	// Stream and CurrentVersion are only set for a conflict.
	Stream         string `json:"stream,omitempty" doc:"The stream that does not have the expected version, after a conflict."`
	CurrentVersion *int64 `json:"current_version,omitempty" doc:"The version that the stream has, after a conflict."`

	headers  http.Header
	public   string        // the Detail for a restricted caller; "" for the fixed text of the status
	replaced bool          // the view was replaced, and the request may succeed with the new one
	patience time.Duration // see passesWithin
}

// NotRunHeader marks the answer to a request that a node of a cluster may send again.
const NotRunHeader = "Lanternist-Not-Run"

// The values of NotRunHeader.
const (
	NotRun      = "true"
	NotAdmitted = "credential" // it could not be checked
)

// notRun sets NotRunHeader.
func (p *Problem) notRun(value string) *Problem {
	p.headers.Set(NotRunHeader, value)
	return p
}

// GetHeaders implements huma.HeadersError.
func (p *Problem) GetHeaders() http.Header { return p.headers }

func problem(code errorCode, format string, args ...any) *Problem {
	return &Problem{
		ErrorModel: huma.ErrorModel{Status: code.status, Title: http.StatusText(code.status), Detail: fmt.Sprintf(format, args...)},
		Code:       code.name,
		headers:    http.Header{},
	}
}

// finishProblem is a huma.Transformer. It gives a code to the errors that huma makes itself, such as those of invalid
// bodies, and keeps the answer to an invalid request short.
func finishProblem(_ huma.Context, _ string, body any) (any, error) {
	if model, ok := body.(*huma.ErrorModel); ok {
		body = &Problem{ErrorModel: *model, Code: generalCode(model.Status).name}
	}
	if p, ok := body.(*Problem); ok && p.Code == generalCode(p.Status).name {
		return p.brief(), nil
	}
	return body, nil
}

// Limits of Problem.Errors. A request can have a mistake in each member of an object, and in values of any size.
const (
	maxErrors     = 20
	maxErrorValue = 1 << 10
)

// brief returns the problem with its first errors, and without their large values.
func (p *Problem) brief() *Problem {
	short := *p
	short.Errors = slices.Clone(p.Errors[:min(len(p.Errors), maxErrors)])
	if len(p.Errors) > maxErrors {
		short.Detail += fmt.Sprintf("; only the first %d errors are listed", maxErrors)
	}
	for i, detail := range short.Errors {
		if value, err := json.Marshal(detail.Value); err != nil || len(value) > maxErrorValue {
			short.Errors[i] = &huma.ErrorDetail{Location: detail.Location, Message: detail.Message}
		}
	}
	return &short
}

// badQuery returns the problem of one query parameter.
func badQuery(name string, value any, format string, args ...any) *Problem {
	p := problem(codeInvalidRequest, "validation failed")
	p.Errors = []*huma.ErrorDetail{{Location: "query." + name, Value: value, Message: fmt.Sprintf(format, args...)}}
	return p
}

// retryAfter sets the time after which the client should ask again.
func (p *Problem) retryAfter(d time.Duration) *Problem {
	p.headers.Set("Retry-After", strconv.Itoa(max(1, int(d.Round(time.Second)/time.Second))))
	return p
}

// at adds the position that the answer reflects.
func (p *Problem) at(pos position) *Problem {
	for name, value := range pos.headers().all() {
		p.headers.Set(name, value)
	}
	return p
}

// statusClientGone is the status that metrics count if the client has disconnected.
const statusClientGone = 499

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
