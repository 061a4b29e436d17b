package reads

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
)

// maxFoldReads is how many requests fold a stream at once. Others wait.
const maxFoldReads = 4

// foldRoutes reads the rows of folds, also as they were earlier.
type foldRoutes struct {
	cfg    *route.Config
	folds  *folds.Set // may be nil
	log    *slog.Logger
	outage func() *wire.Outage // may be nil
	reads  chan struct{}       // has an element for each request that folds
	wait   *waiter
}

type foldInput struct {
	Fold    string `path:"fold" maxLength:"63" doc:"Name of the fold, or of a process." example:"orders"`
	Stream  string `path:"stream" maxLength:"512" doc:"Name of the stream." example:"order-42"`
	AsOf    string `query:"as_of" format:"date-time" minLength:"1" doc:"Return the row before the first event that was recorded after this time." example:"2026-01-31T12:00:00Z"`
	Version int64  `query:"version" minimum:"1" minLength:"1" doc:"Return the row after the event with this version."`
	Freshness
}

type foldOutput struct {
	Position string `header:"Lanternist-Position" doc:"The stream was read with every event that committed before this position. Usable as a token (after=)."`
	Body     json.RawMessage
}

func (s *foldRoutes) register(api huma.API) {
	const summary = "Read the row of a fold, as of a time or a version"
	huma.Register(api, route.Get("get-fold-row", "/v1/folds/{fold}/{stream}", "streams", summary, 404, 409, 410, 501, 504), s.getRow)
}

func (s *foldRoutes) getRow(ctx context.Context, in *foldInput) (*foldOutput, error) {
	at, err := in.time()
	if err != nil {
		return nil, err
	}
	if s.folds == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "this server has no folds")
	}
	if err := s.reach(ctx, in.Freshness); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	select {
	case s.reads <- struct{}{}:
		defer func() { <-s.reads }()
	case <-ctx.Done():
		return nil, s.problem(ctx.Err())
	}
	text, progress, err := s.folds.RowAsOf(ctx, in.Fold, in.Stream, in.Version, at)
	if err != nil {
		return nil, s.problem(err)
	}
	return &foldOutput{Position: s.cfg.TokenAt(progress.LSN), Body: text}, nil
}

// time returns the time of as_of, or nil. Its error is a Problem.
func (in *foldInput) time() (*time.Time, error) {
	if in.AsOf == "" {
		return nil, nil
	}
	if in.Version != 0 {
		return nil, route.BadQuery("as_of", in.AsOf, "as_of= and version= cannot be used together")
	}
	at, err := time.Parse(time.RFC3339Nano, in.AsOf)
	if err != nil {
		return nil, route.BadQuery("as_of", in.AsOf, "%v", err)
	}
	return &at, nil
}

// reach waits until the mirror has reached the request's token, if it has one. Its error is a Problem.
func (s *foldRoutes) reach(ctx context.Context, f Freshness) error {
	wait, err := s.cfg.ReadWait(f.Wait)
	if err != nil || f.After == "" {
		return err
	}
	ctx, drained := route.UntilDrained(ctx, s.wait.ending)
	defer drained()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if s.outage != nil && s.outage() != nil { // the token may be of another server's log
		if leave, err := s.wait.enter(); err == nil {
			<-ctx.Done() // an outage lasts as long as this server
			leave()
		}
		s.cfg.LeaveIfReopening(ctx)
		return route.NewProblem(route.CodeUnavailable, "the daemon does not read the source; try again, or read without after=").RetryAfter(time.Second)
	}
	var want goal
	if err := s.wait.addToken(ctx, nil, f.After, &want); err != nil {
		return err
	}
	last, err := s.wait.await(ctx, mirrored{s.wait.mirror}, want)
	if err == nil {
		return nil
	}
	late := s.wait.refusal(ctx, projectors.Status{}, err)
	if late == nil {
		late = route.NewProblem(route.CodeTokenNotReached, "the daemon has not reached the position in time")
	}
	late.Wanted, late.Reached = s.cfg.TokenAt(want.lsn), s.cfg.TokenAt(last.at.LSN)
	return late.RetryAfter(time.Second)
}

// problem returns the problem of a stream that was not folded.
func (s *foldRoutes) problem(err error) error {
	switch {
	case errors.Is(err, folds.ErrNoRow):
		return route.NewProblem(route.CodeNotFound, "%v", err)
	case errors.Is(err, folds.ErrFailed):
		return route.NewProblem(route.CodeConflict, "%v", err)
	case errors.Is(err, folds.ErrIncomplete):
		return route.NewProblem(route.CodeUnavailable, "%v", err).RetryAfter(time.Second)
	case errors.Is(err, context.DeadlineExceeded):
		return route.NewProblem(route.CodeTimeout, "the stream was not folded within %v; try again, or raise http.read_timeout", s.cfg.ReadTimeout)
	}
	return MirrorProblem(s.log, err)
}
