package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// meiliServer is the URL of a Meilisearch.
type meiliServer string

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
	m := meiliServer(stack.URL("meilisearch"))
	if err := m.change(ctx, http.MethodPatch, "/indexes/products/settings", map[string][]string{
		"searchableAttributes": {"name", "brand", "category", "description"}, "sortableAttributes": {"sold"},
	}); err != nil {
		return nil, err
	}
	if err := m.change(ctx, http.MethodPost, "/indexes/products/documents?primaryKey=id", products); err != nil {
		return nil, err
	}
	r, err := rank(meilisearch, queries, func(q shopQuery) ([]string, error) { return m.search(ctx, q) })
	return []ranking{r}, err
}

// search returns the ids of the first page.
func (m meiliServer) search(ctx context.Context, q shopQuery) (ids []string, err error) {
	request := map[string]any{"q": q.text, "limit": pageSize, "attributesToRetrieve": []string{"id"}}
	if !q.kind.prefix {
		request["q"] = q.text + " " // the space marks the last word as finished
	}
	if q.kind.popular {
		request["sort"] = []string{"sold:desc"}
	}
	var page struct{ Hits []struct{ ID json.Number } }
	err = m.call(ctx, http.MethodPost, "/indexes/products/search", request, &page)
	for _, hit := range page.Hits {
		ids = append(ids, hit.ID.String())
	}
	return ids, err
}

// change sends a request that creates a task, and waits until the task has ended.
func (m meiliServer) change(ctx context.Context, method, path string, request any) error {
	var task struct {
		TaskUID int
		Status  string
		Error   struct{ Message string }
	}
	if err := m.call(ctx, method, path, request, &task); err != nil {
		return err
	}
	for task.Status == "enqueued" || task.Status == "processing" {
		if err := backoff.Sleep(ctx, pollInterval); err != nil {
			return err
		}
		if err := m.call(ctx, http.MethodGet, fmt.Sprint("/tasks/", task.TaskUID), nil, &task); err != nil {
			return err
		}
	}
	if task.Status != "succeeded" {
		return fmt.Errorf("%s %s: %s: %s", method, path, task.Status, task.Error.Message)
	}
	return nil
}

// call sends a request, which may be nil, and decodes the answer.
func (m meiliServer) call(ctx context.Context, method, path string, request, into any) (err error) {
	var body []byte
	if request != nil {
		if body, err = json.Marshal(request); err != nil {
			return err
		}
	}
	if body, err = fetch(ctx, method, string(m)+path, "", bytes.NewReader(body)); err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return json.Unmarshal(body, into)
}
