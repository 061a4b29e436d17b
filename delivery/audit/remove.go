package audit

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/event"
)

// Held returns the indices that exist, ordered by name.
func (x *Index) Held(ctx context.Context) ([]string, error) {
	var indices map[string]any
	if err := x.Client.Send(ctx, esapi.IndicesGetAliasRequest{Index: []string{x.pattern()}}, &indices); err != nil {
		return nil, fmt.Errorf("list %s: %w", x.pattern(), err)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(indices)), func(index string) bool {
		_, ours := x.end(index)
		return !ours
	}), nil
}

// Others reports whether there are events of another database than source: then another deployment writes the same
// indices.
func (x *Index) Others(ctx context.Context, source event.Source) (bool, error) {
	if err := x.refresh(ctx); err != nil {
		return false, err
	}
	found, err := x.search(ctx, map[string]any{"size": 1, "query": map[string]any{
		"bool": map[string]any{"must_not": map[string]any{"term": map[string]any{"event.source": source.String()}}},
	}})
	return len(found.Hits) > 0, err
}

// Delete deletes all indices and their template. It may be repeated.
func (x *Index) Delete(ctx context.Context) error {
	indices, err := x.Held(ctx)
	if err != nil {
		return err
	}
	for _, index := range indices {
		if err := x.Client.DeleteIndex(ctx, index); err != nil {
			return err
		}
	}
	return x.Client.DeleteTemplate(ctx, x.name)
}
