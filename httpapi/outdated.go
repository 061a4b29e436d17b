package httpapi

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
)

// parkingProjector is a Projector that knows its dead letters.
type parkingProjector interface {
	Unwritten() (deadletter.Unwritten, error)
}

var _ parkingProjector = (*projectors.Runner)(nil)

// unwritten returns the documents that a projector could not write. Its error is a Problem.
func (r *viewReader) unwritten(p Projector) (deadletter.Unwritten, error) {
	parking := traitsOf(p).parking
	if parking == nil { // a view as of a moment lacks these documents, and has no older versions
		return deadletter.Unwritten{Count: p.Status().Parked}, nil
	}
	u, err := parking.Unwritten()
	return u, r.lettersProblem(err)
}

// isOutdated reports whether a newer version of a document is a dead letter. Its error is a Problem.
func (r *viewReader) isOutdated(ctx context.Context, u deadletter.Unwritten, id string, version event.Offset) (bool, error) {
	outdated, err := u.HasNewer(ctx, id, version)
	if err != nil && ctx.Err() == nil {
		r.log.Error("dead letters not read", "view", r.name(), "error", err)
	}
	return outdated, r.lettersProblem(err)
}

// lettersProblem returns the Problem of a failed read of dead letters, or nil if err is nil.
func (r *viewReader) lettersProblem(err error) error {
	if err == nil {
		return nil
	}
	return problem(codeUnavailable, "it is not known which documents of view %s are dead letters", r.name()).retryAfter(time.Second)
}

// markOutdated marks the outdated ones among the n entries of a list. It returns the number of the projector's dead
// letters, and a note if there are any. A restricted caller gets neither, because the letters may concern forbidden
// documents. Its error is a Problem.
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
	if u.Count == 0 {
		return 0, nil, nil
	}
	note := fmt.Sprintf("the view has dead letters, so documents may be outdated or missing; see: lanternist deadletters list --view %s", r.name())
	return u.Count, []string{note}, nil
}

// outdatedHeader returns the value of Lanternist-Outdated for a document that was read by its id, or is missing. Its
// error is a Problem.
func (r *viewReader) outdatedHeader(ctx context.Context, id string, got readResult) (string, error) {
	if got.from != fromSink || r.restricted() {
		return "", nil
	}
	u, err := r.unwritten(r.projector())
	if err != nil || u.Empty() {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, r.views.cfg.ReadTimeout)
	defer cancel()
	if outdated, err := r.isOutdated(ctx, u, id, got.docs[0].Version); !outdated {
		return "", err
	}
	return "true", nil
}
