package reads

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
)

type syncInput struct {
	View string `path:"view" doc:"Name of the view."`
	Body syncRequest
}

type syncRequest struct {
	Token   string   `json:"token" minLength:"1" maxLength:"96" doc:"The token that the answer must reflect, as in after=." example:"xid:7341"`
	IDs     []string `json:"ids,omitempty" maxItems:"100" doc:"Ids of the documents to return. Without ids, the request only waits until the view reflects the token."`
	Wait    string   `json:"wait,omitempty" maxLength:"16" doc:"How long to wait for it: 500ms, 2s. When it takes longer the answer is 504." example:"2s"`
	WaitFor string   `json:"wait_for,omitempty" enum:"sink,mirror" doc:"Whether the documents must come from the sink, or may be composed from the mirror. A request without ids always waits for the sink. Default: sink."`
}

type syncOutput struct {
	ReadFrom string `header:"Lanternist-Read-From" doc:"Where the documents came from: sink or mirror."`
	PositionHeaders
	Body syncAnswer
}

type syncAnswer struct {
	Documents []DocumentEntry `json:"documents" doc:"In the order of the ids."`
	Missing   []string        `json:"missing" doc:"Ids without a document at the position."`
	Position  string          `json:"position" doc:"The answer reflects at least every transaction that committed before it: a token for the next request."`
}

func (s *documentRoutes) registerSync(api huma.API) {
	huma.Register(api, huma.Operation{
		OperationID: "sync-documents", Method: http.MethodPost, Path: "/v1/views/{view}/sync", Tags: []string{"documents"},
		Summary:     "Read documents as soon as the view reflects a write",
		Description: "For clients that have written rows and now need the documents that these rows belong to. The request waits until the view has applied the token.",
		Errors:      []int{404, 409, 410, 503, 504}, MaxBodyBytes: route.MaxBodyBytes, Middlewares: huma.Middlewares{keepPrivate},
	}, s.syncDocuments)
}

// inBody rewrites a problem so that it names the body members after and wait instead of the query parameters.
func inBody(err error) error {
	if p, ok := errors.AsType[*route.Problem](err); ok {
		for _, e := range p.Errors {
			e.Location = map[string]string{"query.after": "body.token", "query.wait": "body.wait"}[e.Location]
		}
	}
	return err
}

func (s *documentRoutes) syncDocuments(ctx context.Context, in *syncInput) (*syncOutput, error) {
	f := Freshness{After: in.Body.Token, Wait: in.Body.Wait}
	out, err := readViewAfter(ctx, s.views, in.View, f, 0, func(r *viewReader) (*syncOutput, error) { return s.sync(ctx, r, in, f) })
	return out, inBody(err)
}

func (s *documentRoutes) sync(ctx context.Context, r *viewReader, in *syncInput, f Freshness) (*syncOutput, error) {
	ids := make([]string, len(in.Body.IDs))
	for i, id := range in.Body.IDs {
		ids[i] = r.view.Definition.StoredID(id)
	}
	got, err := s.findDocuments(ctx, r, ids, f, 0, cmp.Or(in.Body.WaitFor, route.FromSink)) // so a later read needs no token
	if err != nil {
		return nil, err
	}
	out := &syncOutput{ReadFrom: got.from, PositionHeaders: got.pos.headers()}
	out.Body = syncAnswer{Documents: []DocumentEntry{}, Missing: []string{}, Position: out.Position}
	for i, doc := range got.docs {
		if id := in.Body.IDs[i]; doc.Body == nil {
			out.Body.Missing = append(out.Body.Missing, id)
		} else {
			out.Body.Documents = append(out.Body.Documents, DocumentEntry{ID: id, Version: doc.Version, Document: doc.Body})
		}
	}
	return out, nil
}
