package httpapi

import (
	"context"
	"log/slog"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/deadletter"
)

// letterRoutes answers requests for dead letters, and redrives or discards them.
type letterRoutes struct {
	cfg     *route.Config
	ending  context.Context // ends when the server begins to stop
	jobs    *jobs
	letters *deadletter.Store
	log     *slog.Logger
	started time.Time
	views   *reads.Views
	// checkNames refuses a view or a projector that does not run. It is nil without a daemon, where none runs.
	checkNames func(view, projector string) error
}

type lettersInput struct {
	LetterFilter
	Limit  int    `query:"limit" minimum:"0" doc:"The maximum number of letters to return. 0 or none: the server's page size."`
	Cursor string `query:"cursor" format:"cursor" maxLength:"4096" doc:"The cursor that the previous page returned."`
}

// LetterInput names a dead letter.
type LetterInput struct {
	ID string `path:"id" doc:"Id of the letter."`
}

func (s *letterRoutes) registerLetters(api huma.API) {
	huma.Register(api, route.Get("list-deadletters", "/v1/deadletters", "dead letters", "List the documents and events that sinks refused permanently"), s.listLetters)
	huma.Register(api, route.Get("get-deadletter", "/v1/deadletters/{id}", "dead letters", "Read a dead letter with its payload", 404), s.getLetter)
}

func (s *letterRoutes) listLetters(ctx context.Context, in *lettersInput) (*response[wire.LettersBody], error) {
	limit, err := s.cfg.ReadLimit(in.Limit)
	if err != nil {
		return nil, err
	}
	out := &response[wire.LettersBody]{Body: wire.LettersBody{Letters: []wire.Letter{}}}
	filter := in.filter()
	filter.After, filter.Limit = in.Cursor, limit+1
	if err := filter.Validate(); err != nil {
		return nil, route.NewProblem(route.CodeInvalidRequest, "%v", err)
	}
	err = filter.list(ctx, s.letters, func(l deadletter.Letter) error {
		if len(out.Body.Letters) == limit {
			out.Body.Cursor = out.Body.Letters[limit-1].ID
			return nil
		}
		out.Body.Letters = append(out.Body.Letters, wire.LetterOf(l, false))
		return nil
	})
	if err != nil {
		return nil, s.lettersProblem(err)
	}
	if len(out.Body.Letters) == 0 && in.Cursor == "" {
		return out, s.checkOwner(ctx, &in.LetterFilter)
	}
	return out, nil
}

func (s *letterRoutes) getLetter(ctx context.Context, in *LetterInput) (*response[wire.Letter], error) {
	l, ok, err := s.letters.Get(ctx, in.ID)
	if err != nil {
		return nil, s.lettersProblem(err)
	}
	if !ok {
		return nil, noLetter(in.ID)
	}
	return &response[wire.Letter]{Body: wire.LetterOf(l, true)}, nil
}
