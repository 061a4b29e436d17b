package reads

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// documentRoutes answers requests for current and past documents.
type documentRoutes struct {
	cfg     *route.Config
	ending  context.Context
	history *history.Service
	letters *deadletter.Store
	log     *slog.Logger
	mirror  *mirrorReader
	views   *Views
	wait    *waiter
}

type getInput struct {
	View        string   `path:"view" doc:"Name of the view."`
	ID          string   `path:"id" doc:"Id of the document: the primary key of its root row; the parts of a composite one are joined with a colon."`
	MinVersion  string   `query:"min_version" format:"offset" minLength:"1" maxLength:"32" doc:"The answer reflects at least this journal offset: that of an event, or the Lanternist-Version of an earlier answer." example:"53215233"`
	MinRow      int64    `query:"min_row_version" minLength:"1" minimum:"0" doc:"The document shows at least this version of its root row, in the field that the view declares as its version."`
	AsOf        string   `query:"as_of" format:"moment" minLength:"1" maxLength:"96" doc:"Return the document as of a time with its zone, by the source's clock, or as of a position. It is composed for this answer." example:"2026-01-31T12:00:00Z"`
	WaitFor     string   `query:"wait_for" enum:"sink,mirror" doc:"With after, min_version or min_row_version: whether the document must come from the sink, or may be composed from the mirror if the sink is behind or unavailable. Default: the setting http.wait_for."`
	Fields      []string `query:"fields" format:"name" doc:"The paths that documents are cut to, separated by commas. None: all fields." example:"name,brand.name"`
	IfNoneMatch string   `header:"If-None-Match" doc:"An ETag: when the document has not changed since, the answer is 304."`
	Freshness
}

type getOutput struct {
	Status      int
	ContentType string `header:"Content-Type"`
	ETag        string `header:"ETag" doc:"Changes with the document, and with the parameter fields."`
	Version     string `header:"Lanternist-Version" doc:"The journal offset that the document was written with, or composed at."`
	ReadFrom    string `header:"Lanternist-Read-From" doc:"Where the document came from: sink or mirror. Absent with as_of."`
	PositionHeaders
	Body []byte
}

// DocumentEntry is a document in a list.
type DocumentEntry struct {
	ID       string          `json:"id"`
	Version  event.Offset    `json:"version" doc:"The journal offset that the document was written with."`
	Document json.RawMessage `json:"document" doc:"As the view declares it."`
	Outdated bool            `json:"outdated,omitempty" doc:"A newer version of the document is a dead letter, and the sink has not removed this one yet."`
}

type lookupInput struct {
	View   string `path:"view" doc:"Name of the view."`
	Limit  int    `query:"limit" minimum:"0" doc:"The maximum number of documents to return. 0 or none: the server's page size."`
	Cursor string `query:"cursor" format:"cursor" maxLength:"4096" doc:"The cursor that the previous page returned."`
	Fields string `query:"fields" minLength:"1" doc:"The paths that documents are cut to, separated by commas. If a lookup of the view has a field of this name, it is the value of that field." example:"name,brand.name"`
	Freshness
	query url.Values
}

// Resolve keeps the whole query, because the names of the parameters depend on the view.
func (in *lookupInput) Resolve(ctx huma.Context) []error {
	u := ctx.URL()
	in.query = u.Query()
	return nil
}

type lookupOutput struct {
	PositionHeaders
	Body lookupBody
}

type lookupBody struct {
	Documents   []DocumentEntry `json:"documents" doc:"Ordered by id, as text."`
	Cursor      string          `json:"cursor,omitempty" doc:"For the next page; absent when there is none."`
	DeadLetters int             `json:"dead_letters,omitempty" doc:"How many documents of the view could not be written. The answer lacks them. Callers with claims do not get it."`
	Notes       []string        `json:"notes,omitempty" doc:"Warnings about the answer."`
}

func (s *documentRoutes) registerDocuments(api huma.API) {
	op := route.Get("get-document", "/v1/views/{view}/{id}", "documents", "Read a document by id, as it is now or as of an earlier moment", 404, 409, 410, 501, 503, 504)
	op.Responses = map[string]*huma.Response{
		"200": {Description: "The document, as the view declares it.", Content: map[string]*huma.MediaType{
			"application/json": {Schema: &huma.Schema{Type: huma.TypeObject, AdditionalProperties: true}},
		}},
		"304": {Description: "The document has not changed."},
	}
	op.Middlewares = append(op.Middlewares, keepPrivate)
	huma.Register(api, op, s.getDocument)
	lookup := route.Get("lookup-documents", "/v1/views/{view}", "documents", "Read the documents with given values in the fields of a lookup", 404, 409, 410, 503, 504)
	lookup.Description = "One query parameter for each field of a lookup that the view declares: ?customer_id=7. GET /v1/views lists them."
	lookup.Parameters = []*huma.Param{lookupParameter(true)}
	lookup.Middlewares = append(lookup.Middlewares, keepPrivate)
	huma.Register(api, lookup, s.lookupDocuments)
}

// lookupParameter describes the parameters whose names depend on the view.
func lookupParameter(required bool) *huma.Param {
	return &huma.Param{
		Name: "lookup", In: "query", Style: "form", Explode: new(true), Required: required,
		Description: "The fields of the lookup and their values: one parameter for each field, with its name.",
		Schema:      &huma.Schema{Type: huma.TypeObject, AdditionalProperties: &huma.Schema{Type: huma.TypeString}},
		Example:     map[string]any{"customer_id": "7"},
	}
}

func (s *documentRoutes) getDocument(ctx context.Context, in *getInput) (*getOutput, error) {
	if in.AsOf != "" {
		return s.getPastDocument(ctx, in)
	}
	least, _ := in.least() // findDocument reports the error
	return readViewAfter(ctx, s.views, in.View, in.Freshness, least, func(r *viewReader) (*getOutput, error) { return s.getPresentDocument(ctx, r, in) })
}

func (s *documentRoutes) getPresentDocument(ctx context.Context, r *viewReader, in *getInput) (*getOutput, error) {
	in.ID = r.view.Definition.StoredID(in.ID)
	selection, err := r.selection(in.Fields)
	if err != nil {
		return nil, err
	}
	got, err := s.findDocument(ctx, r, in)
	if err != nil {
		return nil, err
	}
	doc := got.docs[0]
	if doc.Body == nil {
		missing := got.pos.problem(route.CodeDocumentNotFound, "view %s has no document %q", r.name(), in.ID)
		if r.view.Definition.NeedsExactIDs() {
			missing.Detail += "; its ids are compared by their exact text, so an equal value in another spelling finds nothing"
		}
		missing.GetHeaders().Set("Lanternist-Read-From", got.from)
		return nil, missing
	}
	out := &getOutput{
		Status: http.StatusOK, ContentType: "application/json", ETag: r.etag(doc), ReadFrom: got.from,
		Version: strconv.FormatUint(uint64(doc.Version), 10), PositionHeaders: got.pos.headers(), Body: doc.Body,
	}
	return out.finish(selection, in.IfNoneMatch), nil
}

// findDocument returns a document that is at least as new as the request requires. Its error is a Problem.
func (s *documentRoutes) findDocument(ctx context.Context, r *viewReader, in *getInput) (readResult, error) {
	least, err := in.least()
	if err != nil {
		return readResult{}, err
	}
	if in.MinRow > 0 {
		found, err := r.findIDs(ctx, in.ID)
		if err != nil {
			return readResult{}, err
		}
		exact := *in
		exact.ID = found[0]
		return s.findRowVersion(ctx, r, &exact, least)
	}
	return s.findDocuments(ctx, r, []string{in.ID}, in.Freshness, least, in.WaitFor)
}

// findExactly returns documents that reflect a token and an offset, if the request has them. Its error is a Problem.
func (s *documentRoutes) findExactly(ctx context.Context, r *viewReader, ids []string, f Freshness, least event.Offset, waitFor string) (readResult, error) {
	exact := f.After != "" || least != 0
	readSink := func(ctx context.Context, pos position) (docs []document, err error) {
		ctx = r.sinkContext(ctx, exact)
		docs = make([]document, len(ids))
		for i, id := range ids {
			if docs[i], err = s.readDocument(ctx, r, id, pos, exact); err != nil {
				return nil, err
			}
		}
		return docs, nil
	}
	if exact || IsUnreadable(r.projector()) {
		if read := s.mirror.begin(r, waitFor, ids, readSink); read != nil {
			return read.run(ctx, f, least, nil)
		}
	}
	pos, err := s.wait.reach(ctx, r.projector(), r.scope().byIDs(ids...), f, least)
	if err != nil {
		return readResult{}, err
	}
	docs, err := readSink(ctx, pos)
	return readResult{docs: docs, pos: pos, from: route.FromSink}, err
}

// least returns the offset that the answer must reflect at least; 0 if the request names none. Its error is a Problem.
func (in *getInput) least() (event.Offset, error) {
	if in.MinVersion == "" {
		return 0, nil
	}
	place, err := event.ParsePlace(in.MinVersion)
	if err != nil {
		return 0, route.BadQuery("min_version", in.MinVersion, "%v", err)
	}
	return place.Offset, nil
}

// readDocument reads a document of a view that has reached pos. It refuses a document whose newest version is a dead
// letter. For a restricted caller, that document is missing. A missing document has no Body. Its error is a Problem.
func (s *documentRoutes) readDocument(ctx context.Context, r *viewReader, id string, pos position, exact bool) (document, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	if r.restricted() {
		return s.readRestricted(ctx, r, id, pos, exact)
	}
	// A letter is stored before its document is withdrawn, and removed after the document is written again. So a missing
	// document needs a check before and after the read.
	version, failed, err := s.failedVersion(ctx, r, id)
	if err != nil {
		return document{}, err
	}
	doc, err := r.get(ctx, id)
	if errors.Is(err, query.ErrNotFound) {
		if doc, err = (document{ID: id, Version: doc.Version}), nil; !failed {
			failed, err = s.wasWithdrawn(ctx, r, doc)
		}
	}
	switch {
	case failed && (doc.Body == nil || version > doc.Version):
		return document{}, pos.addTo(documentFailed(r.name(), id))
	case err != nil:
		return doc, sinkProblem(ctx, s.log, r.view, r.projector(), err)
	}
	return doc, nil
}

// readRestricted is readDocument for a restricted caller. With exact it checks the dead letter store, which never lags.
func (s *documentRoutes) readRestricted(ctx context.Context, r *viewReader, id string, pos position, exact bool) (document, error) {
	doc, err := r.get(ctx, id)
	if errors.Is(err, query.ErrNotFound) {
		doc, err = document{ID: id, Version: doc.Version}, nil
	}
	if err != nil { // a failure of the sink comes first, because it is the same for all ids
		return doc, sinkProblem(ctx, s.log, r.view, r.projector(), err)
	}
	if !exact {
		return doc, nil
	}
	version, _, err := s.letters.Failed(ctx, r.projector().Status().Projector, id)
	if err != nil {
		return document{}, pos.addTo(r.lettersProblem(ctx, err))
	}
	if version > doc.Version {
		return document{ID: id}, nil
	}
	return doc, nil
}

// etag returns the ETag of a document. It includes the version and the definition that composed the document, because a
// new definition produces different documents from the same rows.
func etag(v *View, doc document) string {
	hash := cmp.Or(doc.Definition, v.Definition.Hash())
	return fmt.Sprintf(`"%d-%s"`, doc.Version, hash[:min(8, len(hash))])
}

// matches compares an If-None-Match header, weakly.
func matches(header, etag string) bool {
	if strings.TrimSpace(header) == "*" {
		return true
	}
	for candidate := range strings.SplitSeq(header, ",") {
		if strings.TrimPrefix(strings.TrimSpace(candidate), "W/") == etag {
			return true
		}
	}
	return false
}

func (s *documentRoutes) lookupDocuments(ctx context.Context, in *lookupInput) (*lookupOutput, error) {
	return readViewAfter(ctx, s.views, in.View, in.Freshness, 0, func(r *viewReader) (*lookupOutput, error) { return s.lookUp(ctx, r, in) })
}

func (s *documentRoutes) lookUp(ctx context.Context, r *viewReader, in *lookupInput) (*lookupOutput, error) {
	switch {
	case r.view.Cache != nil:
	case r.restricted():
		return nil, route.NewProblem(route.CodeReadNotSupported, "view %s has no lookups", r.name())
	default:
		return nil, route.NewProblem(route.CodeReadNotSupported, "view %s is not in the cache: it has no lookups; use /v1/views/%s/search", r.name(), r.name())
	}
	lookups := r.lookups()
	paths, fixed := in.selected(lookups)
	selection, err := r.selection(paths)
	if err != nil {
		return nil, err
	}
	lookup, values, err := lookupOf(r.view.Definition, lookups, in.query, fixed)
	if err != nil {
		return nil, err
	}
	after, err := decodeLookupCursor(in.Cursor)
	if err != nil {
		return nil, route.BadQuery("cursor", in.Cursor, "not a cursor of a lookup")
	}
	limit, err := s.cfg.ReadLimit(in.Limit)
	if err != nil {
		return nil, err
	}
	ctx = r.sinkContext(ctx, in.After != "")
	pos, err := s.wait.reach(ctx, r.projector(), r.scope().byLookup(lookup, values), in.Freshness, 0)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	page, err := r.lookup(ctx, lookup, values, after, limit)
	if err != nil {
		return nil, sinkProblem(ctx, s.log, r.view, r.projector(), err)
	}
	out := &lookupOutput{PositionHeaders: pos.headers()}
	out.Body.Documents = make([]DocumentEntry, len(page.Documents))
	for i, d := range page.Documents {
		out.Body.Documents[i] = DocumentEntry{ID: d.ID, Version: d.Version, Document: selection.Project(d.Body)}
	}
	entry := func(i int) *DocumentEntry { return &out.Body.Documents[i] }
	if out.Body.DeadLetters, out.Body.Notes, err = r.markOutdated(ctx, r.projector(), len(page.Documents), entry); err != nil {
		return nil, err
	}
	if page.Next != "" {
		out.Body.Cursor = base64.RawURLEncoding.EncodeToString([]byte(page.Next))
	}
	return out, nil
}

func decodeLookupCursor(text string) (string, error) {
	b, err := decodeBase64(text)
	return string(b), err
}

// decodeBase64 decodes what this package has encoded. It refuses line ends, which package base64 ignores: a cursor of
// only line ends would select the first page.
func decodeBase64(text string) ([]byte, error) {
	if at := strings.IndexAny(text, "\r\n"); at >= 0 {
		return nil, base64.CorruptInputError(at)
	}
	return base64.RawURLEncoding.Strict().DecodeString(text)
}

// fixedParameters are the parameters of a lookup that do not name a field.
var fixedParameters = []string{"limit", "cursor", "after", "wait"}

// lookupOf returns the declared lookup whose fields are exactly the parameters that are not in fixed, and the value
// of each field.
func lookupOf(v *views.View, declared []views.Lookup, query url.Values, fixed []string) (views.Lookup, []string, error) {
	fields := map[string]string{}
	for name, values := range query {
		if slices.Contains(fixed, name) {
			continue
		}
		if len(values) != 1 || values[0] == "" {
			return views.Lookup{}, nil, route.BadQuery(name, values, "want one value that is not empty")
		}
		fields[name] = values[0]
	}
	for _, l := range declared {
		if len(l.Fields) != len(fields) {
			continue
		}
		parts := make([]string, 0, len(fields))
		for _, f := range l.Fields {
			if value, ok := fields[f]; ok {
				parts = append(parts, value)
			}
		}
		if len(parts) == len(l.Fields) {
			return l, parts, convertValues(v, l, parts)
		}
	}
	return views.Lookup{}, nil, noLookup(declared, fields, fixed)
}

// convertValues converts the value of each field of a lookup to the form that documents have.
func convertValues(v *views.View, l views.Lookup, parts []string) error {
	p := route.NewProblem(route.CodeInvalidRequest, "validation failed")
	for i, name := range l.Fields {
		t := lookupType(v, name)
		text, err := lookupValue(t, parts[i])
		if err == nil {
			err = checkAsSQL(t, parts[i])
		}
		if err != nil {
			p.Errors = append(p.Errors, &huma.ErrorDetail{Location: "query." + name, Value: parts[i], Message: err.Error()})
		}
		parts[i] = text
	}
	if len(p.Errors) > 0 {
		return p
	}
	return nil
}

// noLookup returns the problem of fields that match no lookup. It names each field that no lookup has.
func noLookup(declared []views.Lookup, fields map[string]string, fixed []string) *route.Problem {
	p := route.NewProblem(route.CodeInvalidRequest, "the view has no lookup by %s; %s", listOf(fields), lookupsOf(declared))
	names := slices.Clone(fixed)
	for _, l := range declared {
		names = append(names, l.Fields...)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(names, name) {
			p.Errors = append(p.Errors, &huma.ErrorDetail{
				Location: "query." + name, Value: fields[name], Message: "neither a field of a lookup nor another parameter" + diag.Suggestion(name[:min(len(name), route.NameBytesMax)], names),
			})
		}
	}
	return p
}

func listOf(fields map[string]string) string {
	if len(fields) == 0 {
		return "nothing"
	}
	names := make([]string, 0, len(fields))
	for name := range fields {
		names = append(names, strconv.Quote(name))
	}
	slices.Sort(names)
	return strings.Join(names, " and ")
}

func lookupsOf(declared []views.Lookup) string {
	if len(declared) == 0 {
		return "it declares none (cache.lookups)"
	}
	var all []string
	for _, l := range declared {
		all = append(all, "?"+strings.Join(l.Fields, "=…&")+"=…")
	}
	return "it has " + strings.Join(all, ", ")
}
