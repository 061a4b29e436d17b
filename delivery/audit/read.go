package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
)

// Query selects events.
type Query struct {
	Filter envelopes.Filter
	After  envelopes.Cursor
	// Upto is the offset of the last event. Everything up to there must have been written, or be a dead letter.
	Upto event.Offset
	// Since and Until, if they are not zero, select events that committed within, both included.
	Since, Until time.Time
	// Limit is how many are wanted at most. A page has no more than 100, because events may be large.
	Limit int
}

// pageMost bounds a page.
const pageMost = 100

// Read returns the next events, in order of place, and the cursor of the next page. That is after Query.Upto if there
// are no more events.
func (x *Index) Read(ctx context.Context, q Query) ([]event.Envelope, envelopes.Cursor, error) {
	if err := x.show(ctx, q.Upto); err != nil {
		return nil, q.After, err
	}
	size := min(q.Limit, pageMost)
	found, err := x.search(ctx, map[string]any{
		"query": q.clauses(), "size": size, "sort": []any{map[string]any{"offset": "asc"}, map[string]any{"index": "asc"}},
		"search_after": q.after(),
	})
	if err != nil {
		return nil, q.After, err
	}
	next := envelopes.Upto(q.Upto)
	events := make([]event.Envelope, 0, len(found.Hits))
	var stripped stripper
	if x.Withheld != nil {
		stripped.withheld = x.Withheld()
	}
	for _, hit := range found.Hits {
		e, err := hit.envelope()
		if err != nil {
			return nil, q.After, err
		}
		stripped.strip(&e, hit.Source.Table) // Withhold may not have reached it, or the index was restored
		if n := len(events); n > 0 && events[n-1].Place == e.Place {
			continue // it is in two indices, because their period was changed
		}
		events = append(events, e)
	}
	if len(found.Hits) == size {
		next = envelopes.Cursor{Place: events[len(events)-1].Place}
	}
	return events, next, nil
}

// after returns the place after which to search, in the form that Elasticsearch takes.
func (q *Query) after() []int64 {
	index := int64(q.After.Place.Index)
	if q.After.All {
		index = math.MaxInt32
	}
	return []int64{int64(q.After.Place.Offset), index}
}

// clauses returns the filter in the form that Elasticsearch takes.
func (q *Query) clauses() map[string]any {
	all := []any{}
	word := func(field, value string) {
		if value != "" {
			all = append(all, map[string]any{"term": map[string]any{field: value}})
		}
	}
	patterns := func(field string, values []string) {
		var wanted []any
		for _, value := range values {
			if begin, ok := strings.CutSuffix(value, "*"); ok {
				wanted = append(wanted, map[string]any{"prefix": map[string]any{field: begin}})
			} else {
				wanted = append(wanted, map[string]any{"term": map[string]any{field: value}})
			}
		}
		if len(wanted) > 0 {
			all = append(all, either(wanted...))
		}
	}
	patterns("table", q.Filter.Tables)
	patterns("type", q.Filter.Types)
	word("subject", q.Filter.Subject)
	word("key", q.Filter.Key)
	word("correlation_id", q.Filter.CorrelationID)
	gap := map[string]any{"term": map[string]any{"type": event.Type(event.Gap, nil)}} // gaps pass every filter
	bounds := []any{either(map[string]any{"bool": map[string]any{"filter": all}}, gap), between("offset", "lte", uint64(q.Upto))}
	if !q.Since.IsZero() {
		bounds = append(bounds, between("time", "gte", q.Since.UTC().Format(time.RFC3339Nano)))
	}
	if !q.Until.IsZero() {
		bounds = append(bounds, between("time", "lte", q.Until.UTC().Format(time.RFC3339Nano)))
	}
	return map[string]any{"bool": map[string]any{"filter": bounds}}
}

func either(clauses ...any) map[string]any {
	return map[string]any{"bool": map[string]any{"should": clauses, "minimum_should_match": 1}}
}

func between(field, bound string, value any) map[string]any {
	return map[string]any{"range": map[string]any{field: map[string]any{bound: value}}}
}

// hits are what a search has found.
type hits struct {
	Total struct{ Value int64 }
	Hits  []hit
}

type hit struct {
	Index   string          `json:"_index"`
	ID      string          `json:"_id"`
	Source  document        `json:"_source"`
	Version event.Offset    `json:"_version"` // only if the search asks for it
	Sort    json.RawMessage `json:"sort"`
}

func (h *hit) envelope() (event.Envelope, error) {
	e, err := event.ParseEnvelope(h.Source.Event)
	if err != nil {
		return e, fmt.Errorf("document %s of %s: %w", h.ID, h.Index, err)
	}
	return e, nil
}

// search searches the indices of all periods. An answer without some of them is an error.
func (x *Index) search(ctx context.Context, body map[string]any) (hits, error) {
	var answer struct{ Hits hits }
	text, err := json.Marshal(body)
	if err != nil {
		return hits{}, fmt.Errorf("encode search: %w", err)
	}
	request := esapi.SearchRequest{Index: []string{x.pattern()}, Body: bytes.NewReader(text), AllowPartialSearchResults: new(false)}
	if err := x.Client.SendRead(ctx, request, &answer); err != nil {
		return hits{}, fmt.Errorf("search %s: %w", x.pattern(), err)
	}
	return answer.Hits, nil
}

// Last returns the highest offset in the index, or 0 if the index has no events.
func (x *Index) Last(ctx context.Context) (event.Offset, error) {
	found, err := x.search(ctx, map[string]any{"size": 1, "sort": map[string]any{"offset": "desc"}})
	if err != nil || len(found.Hits) == 0 {
		return 0, err
	}
	e, err := found.Hits[0].envelope()
	return e.Place.Offset, err
}
