package search

import (
	"context"
	"errors"
	"fmt"

	"github.com/elastic/go-elasticsearch/v8/esapi"
)

// getTogether is how many documents one request reads at most.
const getTogether = 64

// getKey is a document by the alias that it is read through.
type getKey struct {
	Alias string `json:"_index"`
	ID    string `json:"_id"`
}

// getResult is the result of reading one document.
type getResult struct {
	doc stored
	err error
}

// GetShared is like Get, for callers that read many documents: calls that wait at the same time share a request. It
// costs the cluster a fraction of what Get does. A single call may wait longer, because it also waits for the documents
// of others.
func (s *Store) GetShared(ctx context.Context, id string) (Hit, bool, error) {
	return s.getBy(ctx, id, func(ctx context.Context, alias, id string) (stored, error) {
		got, err := s.client.gets.do(ctx, getKey{alias, id})
		return got.doc, errors.Join(err, got.err)
	})
}

// getSeveral reads the documents of several callers.
func (c *Client) getSeveral(ctx context.Context, keys []getKey) ([]getResult, error) {
	all := make([]getResult, 0, len(keys))
	for len(keys) > 0 {
		n := min(len(keys), getTogether)
		some, err := c.getMany(ctx, keys[:n])
		if errors.Is(err, errAnswerSize) && n > 1 { // large documents: each is read by itself
			some, err = c.getEach(ctx, keys[:n]), nil
		}
		if err != nil {
			return nil, err
		}
		all, keys = append(all, some...), keys[n:]
	}
	return all, nil
}

func (c *Client) getMany(ctx context.Context, keys []getKey) ([]getResult, error) {
	var answer struct {
		Docs []stored `json:"docs"`
	}
	if err := c.do(ctx, esapi.MgetRequest{Body: jsonBody{object{"docs": keys}}}, &answer); err != nil {
		return nil, err
	}
	if len(answer.Docs) != len(keys) {
		return nil, fmt.Errorf("answer has %d documents, want %d", len(answer.Docs), len(keys))
	}
	some := make([]getResult, len(keys))
	for i, doc := range answer.Docs {
		some[i] = getResult{doc, doc.failure()}
	}
	return some, nil
}

func (c *Client) getEach(ctx context.Context, keys []getKey) []getResult {
	some := make([]getResult, len(keys))
	for i, key := range keys {
		some[i].doc, some[i].err = c.get(ctx, key.Alias, key.ID)
	}
	return some
}
