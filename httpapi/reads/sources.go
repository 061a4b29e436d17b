package reads

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Limits of an answer with source rows.
const (
	maxSourceRows  = 1000
	maxSourceBytes = 4 << 20 // of the document
	sourceSinkWait = 2 * time.Second
)

// sourceRoutes answers requests for the rows that a document is composed from.
type sourceRoutes struct {
	cfg      *route.Config
	letters  *deadletter.Store
	log      *slog.Logger
	mirror   *mirror.Mirror
	personal func(*row.Schema) []string
	isSecret func(*row.Schema, *row.Column) bool
	views    *Views
}

type sourcesInput struct {
	View string `path:"view" doc:"Name of the view."`
	ID   string `path:"id" doc:"Id of the document."`
}

type sourcesOutput struct {
	Body sourcesBody
}

type sourcesBody struct {
	Offset   event.Offset    `json:"offset" doc:"The offset of the mirror at which the rows were read."`
	Document json.RawMessage `json:"document,omitempty" doc:"Composed from these rows. Absent if there is no root row, or if the view excludes it."`
	Error    string          `json:"error,omitempty" doc:"Why the document cannot be composed."`
	Rows     []sourceRow     `json:"rows" doc:"Parents first; empty if the root row does not exist."`
	More     bool            `json:"more,omitempty" doc:"There are more than 1,000 rows."`
	Sinks    []sinkCopy      `json:"sinks" doc:"The document in each sink that the API reads."`
}

type sourceRow struct {
	Table    string          `json:"table"`
	Key      []string        `json:"key"`
	Values   json.RawMessage `json:"values" doc:"The columns that the view uses, except for secrets."`
	Fields   []string        `json:"fields,omitempty" doc:"The places in the document that the row contributes to: items[0].qty."`
	Personal []string        `json:"personal,omitempty" doc:"The columns of the table that have personal data."`
}

type sinkCopy struct {
	Sink     string          `json:"sink"`
	State    string          `json:"state" enum:"same,behind,newer,different,unreadable,parked" doc:"How the sink's document compares with the composed one. parked: its newest version is a dead letter."`
	Version  event.Offset    `json:"version,omitempty"`
	Document json.RawMessage `json:"document,omitempty" doc:"What the sink has, unless it is the same."`
}

func (s *sourceRoutes) register(api huma.API) {
	huma.Register(api, route.Get("get-sources", "/v1/views/{view}/{id}/sources", "documents", "Read the rows that a document is composed from", 404, 409, 503, 504), s.getSources)
}

func (s *sourceRoutes) getSources(ctx context.Context, in *sourcesInput) (*sourcesOutput, error) {
	if err := s.views.refuseRestricted(ctx, "read the sources of a document"); err != nil {
		return nil, err
	}
	v, err := s.views.Find(in.View)
	if err != nil {
		return nil, err
	}
	if v.Frozen() != nil {
		return nil, route.NewProblem(route.CodeViewFrozen, "view %s shows an earlier moment, whose rows are not kept", v.Name())
	}
	if in.ID, err = (&viewReader{view: v, views: s.views, log: s.log}).shownID(ctx, in.ID); err != nil {
		return nil, err
	}
	key, err := v.Definition.Key(in.ID)
	if err != nil {
		return nil, route.NewProblem(route.CodeDocumentNotFound, "%v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	body := sourcesBody{Rows: []sourceRow{}, Sinks: []sinkCopy{}}
	err = WithSnapshot(ctx, s.mirror, v.Definition, func(snapshot *mirror.Snapshot) error { return s.compose(ctx, &body, snapshot, v.Definition, key) })
	if err != nil {
		return nil, MirrorProblem(s.log, err)
	}
	if v.Cache != nil {
		body.Sinks = append(body.Sinks, s.compare(ctx, &View{Cache: v.Cache}, in.ID, &body))
	}
	if v.Search != nil && (v.Cache == nil || v.Cache.Projector != v.Search.Projector) {
		body.Sinks = append(body.Sinks, s.compare(ctx, &View{Search: v.Search}, in.ID, &body))
	}
	if len(body.Sinks) < len(v.Projectors()) {
		body.Sinks = append(body.Sinks, s.compare(ctx, &View{Cache: &CacheSink{v.PostgresDocuments, v.Postgres}}, in.ID, &body))
	}
	return &sourcesOutput{Body: body}, nil
}

func (s *sourceRoutes) compose(ctx context.Context, body *sourcesBody, snapshot *mirror.Snapshot, v *views.View, key []byte) error {
	composer := v.Composer()
	composer.SetContext(ctx)
	composer.Limit(maxSourceBytes)
	doc, origins, err := composer.Origins(snapshot, key, maxSourceRows+1)
	if IsDocumentError(err) {
		body.Error = err.Error()
	} else if err != nil {
		return err
	}
	body.Offset, body.Document, body.More = snapshot.Progress().Offset, doc.Body, len(origins) > maxSourceRows
	for _, o := range origins[:min(len(origins), maxSourceRows)] {
		body.Rows = append(body.Rows, sourceRow{Table: o.Table.QualifiedName(), Key: o.Key, Values: s.withoutSecrets(o), Fields: o.Fields, Personal: s.personal(o.Table)})
	}
	return nil
}

// withoutSecrets returns the values of a row, except for secrets.
func (s *sourceRoutes) withoutSecrets(o views.Origin) []byte {
	return jsonscan.Rewrite(o.Values, func(name string, value []byte) []byte {
		if at := o.Table.Column(name); at >= 0 && s.isSecret(o.Table, &o.Table.Columns[at]) {
			return nil
		}
		return value
	})
}

// compare reads a document from the one sink of v, and compares it with the composed one.
func (s *sourceRoutes) compare(ctx context.Context, v *View, id string, composed *sourcesBody) sinkCopy {
	ctx, cancel := context.WithTimeout(ctx, sourceSinkWait)
	defer cancel()
	projector, read := v.reader()
	reached, _ := projector.Watermark()
	doc, err := read(ctx, id)
	found := sinkCopy{Sink: projector.Status().Sink, Version: doc.Version, Document: doc.Body}
	if errors.Is(err, query.ErrNotFound) || IsDocumentError(err) { // the cache composes a document that it lacks
		err = nil
	}
	parkedAt, parked, lettersErr := s.letters.Failed(ctx, projector.Status().Projector, id)
	switch {
	case parked && (doc.Body == nil || parkedAt > doc.Version):
		found.State = "parked"
	case err != nil || lettersErr != nil:
		s.log.Debug("read failed", "sink", found.Sink, "error", errors.Join(err, lettersErr))
		found.State = "unreadable"
	case composed.Error == "" && (len(doc.Body)+len(composed.Document) == 0 || jsonscan.Same(doc.Body, composed.Document)):
		found.State, found.Document = "same", nil
	case doc.Version > composed.Offset:
		found.State = "newer"
	case reached.Offset < composed.Offset:
		found.State = "behind"
	default:
		found.State = "different"
	}
	return found
}

// IsDocumentError reports whether an error of a composer is caused by the definition or the rows, not by the mirror.
func IsDocumentError(err error) bool {
	return errors.Is(err, views.ErrEvaluate) || errors.Is(err, views.ErrTooLarge) || errors.Is(err, views.ErrMisfit)
}

// WithSnapshot calls read with a snapshot of the mirror, unless a table of the view is being loaded.
func WithSnapshot(ctx context.Context, m *mirror.Mirror, v *views.View, read func(*mirror.Snapshot) error) error {
	for _, table := range v.Schemas() {
		if !m.Loaded(table.OID) {
			return route.NewProblem(route.CodeViewBuilding, "%s is being loaded", table.QualifiedName()).RetryAfter(time.Second)
		}
	}
	snapshot, err := m.Snapshot(ctx)
	if err != nil {
		return err
	}
	return errors.Join(read(snapshot), snapshot.Close())
}

// MirrorProblem returns the problem of a failed read of the mirror.
func MirrorProblem(log *slog.Logger, err error) error {
	if already, ok := errors.AsType[*route.Problem](err); ok {
		return already
	}
	switch {
	case errors.Is(err, context.Canceled):
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	case errors.Is(err, context.DeadlineExceeded):
		return route.NewProblem(route.CodeTimeout, "the documents were not composed in time; ask for fewer, or try again")
	case errors.Is(err, mirror.ErrNoIndex), errors.Is(err, views.ErrIncomplete):
		return route.NewProblem(route.CodeViewBuilding, "the view is being built").RetryAfter(time.Second)
	}
	log.Error("mirror not read", "error", err)
	return route.NewProblem(route.CodeInternalError, "the mirror cannot be read; see the log")
}
