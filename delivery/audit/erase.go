package audit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/views"
)

var _ erasure.Eraser = (*Index)(nil)

// erasedAtOnce is how many documents are replaced in one go.
const erasedAtOnce = 100

// about returns a search for the documents with personal data of a subject.
func about(who privacy.Subject, size int) map[string]any {
	return map[string]any{"query": map[string]any{"term": map[string]any{"persons": who.Name()}}, "size": size, "track_total_hits": true}
}

// Find implements erasure.Eraser.
func (x *Index) Find(ctx context.Context, who privacy.Subject) (f erasure.Found, err error) {
	if err := x.refresh(ctx); err != nil {
		return f, err
	}
	found, err := x.search(ctx, about(who, 0))
	f.Counts = []erasure.Count{{What: "events", N: found.Total.Value}}
	return f, err
}

// Erase implements erasure.Eraser. It is called after the subject's keys were destroyed. Events that the projector has
// read before that, but not written yet, are read again.
func (x *Index) Erase(ctx context.Context, who privacy.Subject) (f erasure.Found, err error) {
	replaced, err := x.replaceAll(ctx, who)
	if err != nil {
		return f, err
	}
	f.Counts = []erasure.Count{{What: "events", N: replaced}}
	left, err := x.expunge(ctx)
	if left > 0 {
		f.Left = []string{fmt.Sprintf("Elasticsearch's files still have the erased data (documents: %d), until it rewrites them in a minute or two", left)}
	}
	return f, err
}

// replaceAll replaces every document with personal data of a subject, and returns how many there were.
func (x *Index) replaceAll(ctx context.Context, who privacy.Subject) (replaced int64, err error) {
	done, err := x.begin(ctx)
	if err != nil {
		return 0, err
	}
	defer done()
	for {
		if err := x.refresh(ctx); err != nil {
			return replaced, err
		}
		found, err := x.search(ctx, about(who, erasedAtOnce))
		if err != nil || len(found.Hits) == 0 {
			return replaced, err
		}
		if err := x.replace(ctx, who, found.Hits); err != nil {
			return replaced, err
		}
		replaced += int64(len(found.Hits))
	}
}

// replace replaces documents by what is left of them.
func (x *Index) replace(ctx context.Context, who privacy.Subject, found []hit) error {
	docs := map[string][]views.Document{} // by index
	for i := range found {
		left, err := x.withoutSubject(ctx, who, &found[i])
		if err != nil {
			return err
		}
		docs[found[i].Index] = append(docs[found[i].Index], views.Document{ID: found[i].ID, Body: left})
	}
	return x.put(ctx, versionErased, docs)
}

// withoutSubject returns a document without the personal data of a subject; nil if there is no such event without it. The data of
// other subjects stays as long as the journal has the event. After that the document has no personal data any more.
func (x *Index) withoutSubject(ctx context.Context, who privacy.Subject, h *hit) ([]byte, error) {
	if len(h.Source.Persons) > 1 {
		body, err := x.recompose(ctx, h)
		if err != nil && !errors.Is(err, journal.ErrTrimmed) {
			return nil, err
		}
		if body != nil {
			var d document
			if err := json.Unmarshal(body, &d); err != nil {
				return nil, fmt.Errorf("document %s: %w", h.ID, err)
			}
			if !slices.Contains(d.Persons, who.Name()) {
				return body, nil
			}
		}
	}
	if string(h.Source.Erased) == "null" {
		return nil, nil
	}
	return h.Source.Erased, nil
}

// recompose makes a document again from the journal. It returns nil if the event no longer yields it.
func (x *Index) recompose(ctx context.Context, h *hit) ([]byte, error) {
	e, err := h.envelope()
	if err != nil {
		return nil, err
	}
	span := stream.Span{After: e.Place.Offset - 1, Last: e.Place.Offset}
	events, err := stream.NewReader(x.Journal, span, stream.Filter{}).Read(ctx, stream.Bounds{})
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	byIndex, err := x.documentsOf(ctx, events)
	if err != nil {
		return nil, err
	}
	for _, docs := range byIndex {
		if i := slices.IndexFunc(docs, func(d views.Document) bool { return d.ID == h.ID }); i >= 0 {
			return docs[i].Body, nil
		}
	}
	return nil, nil
}

// expunge makes Elasticsearch rewrite its files without documents that were replaced. It returns how many are left:
// Elasticsearch keeps the latest ones for replicas that have to catch up.
func (x *Index) expunge(ctx context.Context) (left int64, err error) {
	if err := x.Client.Send(ctx, esapi.IndicesFlushRequest{Index: []string{x.pattern()}}, nil); err != nil {
		return 0, fmt.Errorf("flush %s: %w", x.pattern(), err)
	}
	err = x.Client.Send(ctx, esapi.IndicesForcemergeRequest{Index: []string{x.pattern()}, OnlyExpungeDeletes: new(true)}, nil)
	if err != nil && (ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded)) { // the merge continues without this request
		return 0, fmt.Errorf("merge %s: %w", x.pattern(), err)
	}
	return x.replaced(ctx)
}

// replaced returns how many replaced documents are still in Elasticsearch's files. Only Erase and Withhold replace them.
func (x *Index) replaced(ctx context.Context) (int64, error) {
	var stats struct {
		All struct {
			Total struct{ Docs struct{ Deleted int64 } }
		} `json:"_all"`
	}
	if err := x.Client.Send(ctx, esapi.IndicesStatsRequest{Index: []string{x.pattern()}, Metric: []string{"docs"}}, &stats); err != nil {
		return 0, fmt.Errorf("count documents of %s: %w", x.pattern(), err)
	}
	return stats.All.Total.Docs.Deleted, nil
}
