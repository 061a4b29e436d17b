package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// rankMeilisearch starts a Meilisearch with its default ranking rules, and sends it the queries.
func (s *session) rankMeilisearch(ctx context.Context, products []product, queries []shopQuery) (_ []ranking, err error) {
	fmt.Fprintf(s.progress, "%s: loading the documents\n", meilisearch)
	stack, err := servers.Start(ctx, servers.Options{
		Others: map[string]servers.Starter{"meilisearch": devstack.StartMeilisearch}, Progress: s.progress,
	})
	if err != nil {
		return nil, fmt.Errorf("start the server: %w", err)
	}
	defer func() { err = errors.Join(err, stack.Close()) }()
	m := devstack.Meilisearch(stack.URL("meilisearch"))
	if err := m.Change(ctx, http.MethodPatch, "/indexes/products/settings", map[string][]string{
		"searchableAttributes": {"name", "brand", "category", "description"}, "sortableAttributes": {"sold"},
	}); err != nil {
		return nil, err
	}
	if err := m.Change(ctx, http.MethodPost, "/indexes/products/documents?primaryKey=id", products); err != nil {
		return nil, err
	}
	r, err := rank(meilisearch, queries, func(q shopQuery) ([]string, error) { return searchMeilisearch(ctx, m, q) })
	return []ranking{r}, err
}

// searchMeilisearch returns the ids of the first page.
func searchMeilisearch(ctx context.Context, m devstack.Meilisearch, q shopQuery) (ids []string, err error) {
	request := map[string]any{"q": q.text, "limit": pageSize, "attributesToRetrieve": []string{"id"}}
	if !q.kind.prefix {
		request["q"] = q.text + " " // the space marks the last word as finished
	}
	if q.kind.popular {
		request["sort"] = []string{"sold:desc"}
	}
	var page struct{ Hits []struct{ ID json.Number } }
	err = m.Call(ctx, http.MethodPost, "/indexes/products/search", request, &page)
	for _, hit := range page.Hits {
		ids = append(ids, hit.ID.String())
	}
	return ids, err
}
