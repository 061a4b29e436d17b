package search

import (
	"context"
	"fmt"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

var _ sink.VectorHolder = (*Generation)(nil)

// Pending implements sink.VectorHolder. The index is refreshed first.
func (g *Generation) Pending(ctx context.Context, after string, limit int) ([]string, error) {
	if g.store.fields.Embedding == nil {
		return nil, nil
	}
	if err := g.ShowWrites(ctx); err != nil {
		return nil, err
	}
	body := object{
		"size": limit, "_source": false, "track_total_hits": false, "query": inState(statePending),
		"sort": []any{object{g.store.idField(): object{"order": "asc"}}}, "search_after": []string{after},
	}
	var answer searchAnswer
	err := g.store.client.do(ctx, esapi.SearchRequest{Index: []string{g.names.writer}, Body: jsonBody{body}}, &answer)
	if err == nil {
		err = answer.Shards.complete(answer.TimedOut)
	}
	if err != nil {
		return nil, fmt.Errorf("list pending documents of %s: %w", g.names.index, g.explain(ctx, classify(err)))
	}
	ids := make([]string, len(answer.Hits.Hits))
	for i, hit := range answer.Hits.Hits {
		ids[i] = hit.ID
	}
	return ids, nil
}

// ShowWrites implements sink.VectorHolder.
func (g *Generation) ShowWrites(ctx context.Context) error {
	if err := g.store.client.refresh(ctx, g.names.index); err != nil {
		return fmt.Errorf("refresh %s: %w", g.names.index, g.explain(ctx, classify(err)))
	}
	return nil
}
