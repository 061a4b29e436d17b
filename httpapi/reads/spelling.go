package reads

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/query"
)

// findIDs takes results of View.StoredID, and returns each as the row with an equal key spells it. That spelling
// reveals that a row exists, so an answer may include it only if the caller gets the document. Its error is a Problem.
func (r *viewReader) findIDs(ctx context.Context, ids ...string) ([]string, error) {
	v, found := r.view.Definition, slices.Clone(ids)
	switch {
	case !v.HasSpellings() || r.view.Frozen() != nil:
		return found, nil
	case r.views.mirror == nil: // the node of a reader of the sinks then asks the view's holder
		return found, route.NewProblem(route.CodeUnavailable, "view %s cannot be read now", r.name()).RetryAfter(time.Second)
	}
	err := WithSnapshot(ctx, r.views.mirror, v, func(s *mirror.Snapshot) (err error) {
		for i := 0; i < len(ids) && err == nil; i++ {
			found[i], err = v.FindID(s, ids[i])
		}
		return err
	})
	if err != nil {
		return found, MirrorProblem(r.log, err)
	}
	return found, nil
}

// shownID returns an id in the spelling of its document, if the caller gets that. Its error is a Problem.
func (r *viewReader) shownID(ctx context.Context, id string) (string, error) {
	id = r.view.Definition.StoredID(id)
	found, err := r.findIDs(ctx, id)
	if err != nil || found[0] == id || !r.restricted() {
		return found[0], err
	}
	if _, err = r.get(ctx, found[0]); errors.Is(err, query.ErrNotFound) {
		return id, nil
	} else if err != nil {
		return id, sinkProblem(ctx, r.log, r.view, r.projector(), err)
	}
	return found[0], nil
}

// findDocuments is findExactly for ids in any spelling. It reads the mirror only if a document is missing.
func (s *documentRoutes) findDocuments(ctx context.Context, r *viewReader, ids []string, f Freshness, least event.Offset, waitFor string) (readResult, error) {
	got, err := s.findExactly(ctx, r, ids, f, least, waitFor)
	if err != nil || !slices.ContainsFunc(got.docs, func(d document) bool { return d.Body == nil }) {
		return got, err
	}
	found, err := r.findIDs(ctx, ids...)
	if err != nil || slices.Equal(found, ids) {
		return got, err
	}
	return s.findExactly(ctx, r, found, f, least, waitFor)
}
