package reads

import (
	"context"

	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// A restricted caller never gets the older version of a dead letter, because the newer one may be granted to other
// callers. The projector deletes that version from the sink. These functions cover the time until then, which is long
// if the projector has stopped.

// withheld returns the documents of a projector that the caller must not get. Its error is a Problem.
func (r *viewReader) withheld(p Projector) (deadletter.Unwritten, error) {
	if !r.restricted() {
		return deadletter.Unwritten{}, nil
	}
	return r.unwritten(p)
}

// withhold removes the Body of an outdated document. It does not read the dead letter of a forbidden document, because
// a failure would reveal that the document exists. Its error is a Problem.
func (r *viewReader) withhold(ctx context.Context, u deadletter.Unwritten, doc *document) error {
	if u.Empty() || r.admit(doc.Body) == nil {
		return nil
	}
	outdated, err := r.isOutdated(ctx, u, doc.ID, doc.Version)
	if outdated {
		doc.Body = nil
	}
	return err
}

// readCurrent reads a document from the sink. A withheld one has no Body.
func (r *viewReader) readCurrent(ctx context.Context, id string) (document, error) {
	p, read := r.view.reader()
	u, err := r.withheld(p)
	if err != nil {
		return document{}, err
	}
	doc, err := read(ctx, id)
	if err == nil {
		err = r.withhold(ctx, u, &doc)
	}
	return doc, err
}

// lookUpCurrent reads a page from the sink. Withheld documents have no Body.
func (r *viewReader) lookUpCurrent(ctx context.Context, lookup, value, after string, limit int) (query.Page, error) {
	u, err := r.withheld(r.view.Cache.Projector)
	if err != nil {
		return query.Page{}, err
	}
	page, err := r.view.Cache.Documents.Lookup(ctx, lookup, value, after, limit)
	for i := 0; i < len(page.Documents) && err == nil; i++ {
		err = r.withhold(ctx, u, &page.Documents[i])
	}
	return page, err
}

// withholdHits removes the withheld documents from the hits and the total of a search. Its error is a Problem.
func (r *viewReader) withholdHits(ctx context.Context, p Projector, result *searchbox.Answer) error {
	u, err := r.withheld(p)
	if err != nil || u.Empty() {
		return err
	}
	current := result.Hits[:0]
	for _, hit := range result.Hits {
		switch outdated, err := r.isOutdated(ctx, u, hit.ID, hit.Version); {
		case err != nil:
			return err
		case outdated:
			result.Total--
		default:
			current = append(current, hit)
		}
	}
	result.SetHits(current)
	return nil
}
