package reads

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/views/query"
)

// viewReader reads one view for one caller. It is the only place that applies rules: every document for a restricted
// caller passes admit. A read that has no method here must call Views.refuseRestricted first.
//
// A restricted caller gets the same answer for a forbidden, a failed and a missing document.
type viewReader struct {
	view   *View
	views  *Views
	log    *slog.Logger
	began  time.Time // of the request; may be zero
	caller query.Caller

	// These are zero unless the caller is restricted.
	grant     *rules.Grant
	grantHash string
	policy    *rules.Policy // that the grant is from
	claims    map[string]any
	basis     claimsBasis
}

func (r *viewReader) restricted() bool { return r.grant != nil }

func (r *viewReader) name() string { return r.view.Name() }

// projector returns the projector of the sink that documents are read from.
func (r *viewReader) projector() Projector {
	p, _ := r.view.reader()
	return p
}

// admit returns the visible part of a document, or nil if the document is forbidden or missing.
func (r *viewReader) admit(body []byte) []byte {
	switch {
	case !r.restricted() || body == nil:
		return body
	case !r.grant.Matches(body):
		return nil
	}
	return r.grant.Project(body)
}

// impossibleID is an id that no document can have, because Postgres text cannot contain NUL.
const impossibleID = "\x00"

// impossibleLike returns an impossible id that is composed from the same tables as another id.
func (r *viewReader) impossibleLike(id string) string {
	if _, hasTenants := r.view.Definition.Declared().Tenancy(); !hasTenants {
		return impossibleID
	}
	tenant, _, _ := strings.Cut(id, ":")
	return tenant + ":" + impossibleID
}

// get reads a document from the sink. It returns query.ErrNotFound if the caller gets none, a Problem, or an error of
// the sink.
func (r *viewReader) get(ctx context.Context, id string) (document, error) {
	gone, err := r.goneTenants(r.projector())
	if err != nil {
		return document{}, err
	}
	return readGuarded(ctx, r, r.projector(), func() (document, error) {
		if gone.has(id) {
			return document{ID: id}, query.ErrNotFound
		}
		return r.getAdmitted(ctx, id)
	})
}

func (r *viewReader) getAdmitted(ctx context.Context, id string) (document, error) {
	_, read := r.view.reader()
	doc, err := r.readCurrent(ctx, id)
	switch {
	case !r.restricted():
		return doc, err
	case err == nil:
		if doc.Body = r.admit(doc.Body); doc.Body != nil {
			return doc, nil
		}
	case concernsOneDocument(err):
		r.log.Debug("failed document is missing for a restricted caller", "view", r.name(), "id", id, "error", err)
	case !errors.Is(err, query.ErrNotFound):
		return document{}, err
	}
	// Redis needs the mirror to know that a document is missing. That fails while a table is being loaded, and on a node
	// that only reads the sinks. A forbidden document must fail in the same way.
	if c := r.view.Cache; c != nil && c.Projector != r.view.Postgres {
		if _, err := read(ctx, r.impossibleLike(id)); err != nil && !errors.Is(err, query.ErrNotFound) {
			return document{}, err
		}
	}
	return document{ID: id}, query.ErrNotFound
}

// concernsOneDocument reports whether a read has failed in a way that shows that the document exists.
func concernsOneDocument(err error) bool {
	return IsDocumentError(err) || errors.Is(err, cache.ErrForeign)
}

// errNotVisible means that a restricted caller does not get every requested document from the mirror.
var errNotVisible = errors.New("a document is not visible to the caller")

// compose composes documents from the mirror. For a restricted caller it returns errNotVisible unless all are visible.
// A read of an oversized document falls back to the sink. A read of a missing one must do the same, or the wait would
// reveal that an id exists.
func (r *viewReader) compose(ctx context.Context, p composingProjector, ids []string) (projectors.Composed, error) {
	if !r.restricted() {
		return p.Compose(ctx, ids)
	}
	if err := errors.Join(r.checkMirror(ctx), r.checkGenerations(p)); err != nil {
		return projectors.Composed{}, err
	}
	composed, err := p.Compose(ctx, ids)
	if err := r.checkGenerations(p); err != nil {
		return projectors.Composed{}, err
	}
	if concernsOneDocument(err) {
		return projectors.Composed{}, fmt.Errorf("%w: %s", errNotVisible, err.Error())
	}
	for i := range composed.Documents {
		d := &composed.Documents[i]
		if d.Body = r.admit(d.Body); d.Body == nil {
			return projectors.Composed{}, errNotVisible
		}
	}
	return composed, err
}

// versionField returns the field that has the version of the root row, or "" if the caller sees no such field.
func (r *viewReader) versionField() string {
	field := r.view.Definition.Version()
	if r.restricted() && !r.grant.Visible(field) {
		return ""
	}
	return field
}

// etag returns the ETag of a document. It includes the grant, because another grant may show other fields.
func (r *viewReader) etag(doc document) string {
	tag := etag(r.view, doc)
	if !r.restricted() {
		return tag
	}
	return strings.TrimSuffix(tag, `"`) + "-" + r.grantHash + `"`
}

// conceal replaces the error texts for a restricted caller with fixed ones. The usual texts name projectors and nodes,
// and may quote rows. Client errors stay unchanged. A specific code is hidden together with its text.
func (r *viewReader) conceal(err error) error {
	if err == nil || !r.restricted() {
		return err
	}
	p, ok := errors.AsType[*route.Problem](err)
	if !ok {
		r.log.Error("read failed", "view", r.name(), "error", err)
		p = route.NewProblem(route.CodeInternalError, "")
	}
	fixed := *p
	if p.Code != route.CodeTokenNotReached.Name { // the answer's position already reveals this code
		fixed.Code = route.GeneralCode(p.Status).Name
	}
	switch {
	case p.Status < http.StatusInternalServerError, p.Code == route.CodeViewWithheld.Name:
		return p
	case p.Public != "":
		fixed.Detail, fixed.Code = p.Public, p.Code
	case p.Status == http.StatusServiceUnavailable:
		fixed.Detail = fmt.Sprintf("view %s cannot be read now", r.name())
	case p.Status == http.StatusGatewayTimeout:
		fixed.Detail = fmt.Sprintf("view %s has not answered in time", r.name())
	default:
		fixed.Detail = fmt.Sprintf("view %s cannot be read", r.name())
	}
	return &fixed
}
