package search

import (
	"context"
	"fmt"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Documents implements sink.Generation. It reads what was written last, refreshed or not.
func (g *Generation) Documents(ctx context.Context, ids []string) ([]sink.Held, error) {
	held := make([]sink.Held, len(ids))
	var asked []string
	var places []int
	for i, id := range ids {
		if id != "" && len(id) <= idBytesMax { // any other id can only be that of a dead letter
			asked, places = append(asked, id), append(places, i)
		}
	}
	if len(asked) == 0 {
		return held, nil
	}
	docs, err := g.store.client.mget(ctx, g.names.writer, asked)
	if err != nil {
		return nil, fmt.Errorf("read %d documents of %s: %w", len(ids), g.names.index, g.explain(ctx, classify(err)))
	}
	for i, d := range docs {
		if d.Error != nil {
			if refusal := g.store.checkTerm(ctx, g.Term); refusal != nil {
				return nil, fmt.Errorf("read document %s of %s: %w", d.ID, g.names.index, refusal)
			}
			return nil, fmt.Errorf("read document %s of %s: %s", d.ID, g.names.index, d.Error.text())
		}
		if d.Found {
			held[places[i]].Body = g.store.companions.asComposed(d.Source)
		}
	}
	return held, nil
}

// Count implements sink.Generation. The index is refreshed first.
func (g *Generation) Count(ctx context.Context) (int64, bool, error) {
	if err := g.store.client.refresh(ctx, g.names.index); err != nil {
		return 0, false, fmt.Errorf("count documents of %s: refresh: %w", g.names.index, classify(err))
	}
	var answer struct {
		Count  int64  `json:"count"`
		Shards shards `json:"_shards"`
	}
	err := g.store.client.do(ctx, esapi.CountRequest{Index: []string{g.names.writer}}, &answer)
	if err == nil {
		err = answer.Shards.complete(false)
	}
	if err != nil {
		return 0, false, fmt.Errorf("count documents of %s: %w", g.names.index, g.explain(ctx, classify(err)))
	}
	return answer.Count, true, nil
}
