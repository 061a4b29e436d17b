package search

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Holding is an index that a deployment of Lanternist has in the cluster.
type Holding struct {
	Index string
	View  string
	sink.Info
}

// Holdings lists the indices of views under the client's prefix, of all deployments, by name. Indices that Lanternist
// did not create are not among them, whatever their names are.
func (c *Client) Holdings(ctx context.Context) ([]Holding, error) {
	all := map[string]indexState{}
	err := c.do(ctx, esapi.IndicesGetRequest{
		Index:           []string{c.cfg.Prefix + "*-g*"},
		ExpandWildcards: "open,closed,hidden", FilterPath: []string{"*.aliases", "*.mappings._meta.lanternist"},
	}, &all)
	if err != nil {
		return nil, fmt.Errorf("list indices of views: %w", classify(err))
	}
	var holdings []Holding
	for _, index := range slices.Sorted(maps.Keys(all)) {
		state := all[index]
		m := state.Mappings.Meta.Lanternist
		if m == nil {
			continue
		}
		names := newViewNames(c.cfg.Prefix, m.View)
		if !names.owns(index) {
			continue // a copy under another name
		}
		_, m.Live = state.Aliases[names.alias]
		holdings = append(holdings, Holding{Index: index, View: m.View, Info: m.Info})
	}
	slices.SortStableFunc(holdings, func(a, b Holding) int {
		return cmp.Or(cmp.Compare(a.View, b.View), cmp.Compare(a.Number, b.Number))
	})
	return holdings, nil
}

// DeleteIndex deletes an index with its aliases. Deleting a missing index is not an error.
func (c *Client) DeleteIndex(ctx context.Context, index string) error {
	err := c.do(ctx, esapi.IndicesDeleteRequest{Index: []string{index}}, nil)
	if err != nil && !isKind(err, "index_not_found_exception") {
		return fmt.Errorf("delete index %s: %w", index, classify(err))
	}
	return nil
}

// DeleteTemplate deletes an index template. Deleting a missing template is not an error.
func (c *Client) DeleteTemplate(ctx context.Context, name string) error {
	err := c.do(ctx, esapi.IndicesDeleteIndexTemplateRequest{Name: name}, nil)
	if err != nil && statusOf(err) != http.StatusNotFound {
		return fmt.Errorf("delete index template %s: %w", name, classify(err))
	}
	return nil
}
