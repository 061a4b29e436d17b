package httpapi

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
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
}

type lettersInput struct {
	LetterFilter
	Limit  int    `query:"limit" minimum:"0" doc:"The maximum number of letters to return. 0 or none: the server's page size."`
	Cursor string `query:"cursor" format:"cursor" maxLength:"4096" doc:"The cursor that the previous page returned."`
}

type lettersBody struct {
	Letters []letter `json:"letters" doc:"Ordered by projector and offset, without payloads."`
	Cursor  string   `json:"cursor,omitempty" doc:"For the next page; absent when there is none."`
}

// letter is a dead letter as readers see it: a payload that is JSON is shown as such.
type letter struct {
	ID          string          `json:"id"`
	Projector   string          `json:"projector"`
	View        string          `json:"view,omitempty"`
	Generation  int             `json:"generation,omitempty"`
	DocumentID  string          `json:"document_id"`
	Offset      event.Offset    `json:"offset" doc:"The version that was refused."`
	Keys        []string        `json:"keys,omitempty" doc:"The keys by which events of an ordered stream are kept in order. Later events with any of these keys wait."`
	Reason      string          `json:"reason"`
	Class       string          `json:"class" doc:"permanent; or waiting: it was not tried, because an earlier event of its key is a dead letter; or damaged: it cannot be read."`
	Attempts    int             `json:"attempts" doc:"Attempts since it was parked first, including those with older versions of the document."`
	Time        time.Time       `json:"time" doc:"When it, or an older version of the document, was parked first."`
	Last        time.Time       `json:"last,omitzero" doc:"When it was refused last."`
	RetryAt     time.Time       `json:"retry_at,omitzero" doc:"When its relay tries it again. Absent if only a redrive does that."`
	PayloadSize int             `json:"payload_size" doc:"In bytes."`
	Payload     json.RawMessage `json:"payload,omitempty" doc:"What the sink was sent. Base64 in a string when it is not JSON; absent for a deletion, and when it was too large to keep."`
}

// LetterInput names a dead letter.
type LetterInput struct {
	ID string `path:"id" doc:"Id of the letter."`
}

func (s *letterRoutes) registerLetters(api huma.API) {
	huma.Register(api, route.Get("list-deadletters", "/v1/deadletters", "dead letters", "List the documents and events that sinks refused permanently"), s.listLetters)
	huma.Register(api, route.Get("get-deadletter", "/v1/deadletters/{id}", "dead letters", "Read a dead letter with its payload", 404), s.getLetter)
}

func (s *letterRoutes) listLetters(ctx context.Context, in *lettersInput) (*response[lettersBody], error) {
	limit, err := s.cfg.ReadLimit(in.Limit)
	if err != nil {
		return nil, err
	}
	out := &response[lettersBody]{Body: lettersBody{Letters: []letter{}}}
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
		out.Body.Letters = append(out.Body.Letters, letterOf(l, false))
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

func (s *letterRoutes) getLetter(ctx context.Context, in *LetterInput) (*response[letter], error) {
	l, ok, err := s.letters.Get(ctx, in.ID)
	if err != nil {
		return nil, s.lettersProblem(err)
	}
	if !ok {
		return nil, noLetter(in.ID)
	}
	return &response[letter]{Body: letterOf(l, true)}, nil
}

func letterOf(l deadletter.Letter, payload bool) letter {
	view, id := l.Document()
	shown := letter{
		ID: l.ID, Projector: l.Projector, View: view, Generation: l.Generation, DocumentID: id, Offset: l.Offset,
		Keys: l.Keys, Reason: l.Reason, Class: l.Class, Attempts: l.Attempts, Time: l.Time, Last: l.Last, RetryAt: l.RetryAt, PayloadSize: l.PayloadSize,
	}
	if payload && l.Payload != nil {
		shown.Payload = l.Payload
		if !json.Valid(l.Payload) {
			shown.Payload, _ = json.Marshal(l.Payload) // bytes always can be encoded
		}
	}
	return shown
}
