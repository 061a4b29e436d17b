package reads

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
)

// parkingProjector is a Projector that knows its dead letters.
type parkingProjector interface {
	Unwritten() (deadletter.Unwritten, error)
}

var _ parkingProjector = (*projectors.Runner)(nil)

// laggingProjector is a parkingProjector of another process, whose sink can be ahead of its known letters.
type laggingProjector interface {
	WasWithdrawn(ctx context.Context, id string, deleted event.Offset) bool
}

// unwritten returns the documents that a projector could not write. Its error is a Problem.
func (r *viewReader) unwritten(p Projector) (deadletter.Unwritten, error) {
	parking := traitsOf(p).parking
	if parking == nil { // a view as of a moment lacks these documents, and has no older versions
		return deadletter.Unwritten{Count: p.Status().Parked}, nil
	}
	u, err := parking.Unwritten()
	if err != nil {
		return u, r.lettersUnknown()
	}
	return u, nil
}

// isOutdated reports whether a newer version of a document is a dead letter. Its error is a Problem.
func (r *viewReader) isOutdated(ctx context.Context, u deadletter.Unwritten, id string, version event.Offset) (bool, error) {
	newest, _, err := u.Failed(ctx, id)
	if err != nil {
		return false, r.lettersProblem(ctx, err)
	}
	return newest > version, nil
}

// failedVersion returns the newest version of a document that is a dead letter or was discarded, and reports whether
// there is one. It does no I/O unless the view has such documents. Its error is a Problem.
func (s *documentRoutes) failedVersion(ctx context.Context, r *viewReader, id string) (version event.Offset, failed bool, err error) {
	var u deadletter.Unwritten
	if p := r.projector(); traitsOf(p).parking == nil {
		u = s.letters.Unwritten(p.Status().Projector)
	} else if u, err = r.unwritten(p); err != nil {
		return 0, false, err
	}
	if version, failed, err = u.Failed(ctx, id); err != nil {
		return 0, false, r.lettersProblem(ctx, err)
	}
	return version, failed, nil
}

// wasWithdrawn reports whether a document is missing in the sink because it is a dead letter. Its error is a Problem.
func (s *documentRoutes) wasWithdrawn(ctx context.Context, r *viewReader, missing document) (bool, error) {
	if p, ok := r.projector().(laggingProjector); ok && p.WasWithdrawn(ctx, missing.ID, missing.Version) {
		return true, nil
	}
	_, failed, err := s.failedVersion(ctx, r, missing.ID)
	return failed, err
}

// documentFailed returns the problem of a read of a withdrawn document. It has no Retry-After, because a person must act.
func documentFailed(view, id string) *route.Problem {
	p := route.NewProblem(route.CodeDocumentFailed, "the newest version of document %q of view %s could not be composed or stored, and is a dead letter "+
		"or was discarded; see: lanternist deadletters list --view %s", id, view, view)
	p.GetHeaders().Set("Lanternist-Outdated", "true")
	return p
}

// lettersProblem returns the Problem of a failed read of dead letters. It logs the error, unless the request has ended.
func (r *viewReader) lettersProblem(ctx context.Context, err error) *route.Problem {
	if ctx.Err() == nil {
		r.log.Error("dead letters not read", "view", r.name(), "error", err)
	}
	return r.lettersUnknown()
}

func (r *viewReader) lettersUnknown() *route.Problem {
	return route.NewProblem(route.CodeUnavailable, "it is not known which documents of view %s are dead letters", r.name()).RetryAfter(time.Second)
}

// markOutdated sets Outdated on those of the n list entries whose newer version is a dead letter. It returns the number
// of failed documents, and a note if there are any. A restricted caller gets neither, because these documents may be
// forbidden. Its error is a Problem.
func (r *viewReader) markOutdated(ctx context.Context, p Projector, n int, entry func(i int) *DocumentEntry) (letters int, notes []string, _ error) {
	if r.restricted() {
		return 0, nil, nil
	}
	u, err := r.unwritten(p)
	if err != nil || u.Empty() {
		return 0, nil, err
	}
	for i := range n {
		e := entry(i)
		if e.Outdated, err = r.isOutdated(ctx, u, e.ID, e.Version); err != nil {
			return 0, nil, err
		}
	}
	note := fmt.Sprintf("the view has dead letters, so documents may be missing; see: lanternist deadletters list --view %s", r.name())
	return u.Count, []string{note}, nil
}
