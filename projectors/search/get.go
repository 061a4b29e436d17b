package search

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// After Get has read a document of more than sharedBytesMax, it sends a separate request for each of the next readsAlone
// reads of the view. In a combined request, small documents would wait for large ones.
const (
	sharedBytesMax = 128 << 10
	readsAlone     = 1000
)

// Get returns the latest version of a document in the live generation, even if searches do not see it yet. It returns
// false if the document does not exist. It does not set the score or the highlights of the Hit.
//
// Get combines concurrent calls into one request to Elasticsearch.
func (s *Store) Get(ctx context.Context, id string) (query.Hit, bool, error) {
	if id == checkpointID || checkID(id) != nil {
		return query.Hit{}, false, nil //nolint:nilerr // no document can have such an id
	}
	var doc stored
	err := s.client.cfg.Circuit.Read(ctx, func() (err error) {
		for err = errMoved; errors.Is(err, errMoved); {
			doc, err = s.getChecked(ctx, id)
		}
		return err
	})
	if len(doc.Source) > sharedBytesMax {
		s.unshared.Store(readsAlone)
	}
	if err != nil {
		return query.Hit{}, false, fmt.Errorf("get %s/%s: %w", s.view, id, readError(err))
	}
	if !doc.Found {
		return query.Hit{}, false, nil
	}
	return query.Hit{ID: doc.ID, Version: doc.Version, Source: s.companions.asComposed(doc.Source), Definition: s.definition(doc.Index)}, true, nil
}

// getChecked reads a document of the live generation, and applies a lossCheck.
func (s *Store) getChecked(ctx context.Context, id string) (stored, error) {
	check, shared := s.lossCheck(ctx), &s.gets
	if s.unshared.Add(-1) >= 0 {
		shared = &sink.SharedReads[bool, string, stored]{}
	}
	doc, err := shared.Read(ctx, check != nil, id, s.getLive)
	if err == nil && check != nil {
		err = check.check(doc.checkpoint)
	}
	return doc, err
}

// getLive reads documents through the readers' alias. With checked, it also reads the checkpoint document.
func (s *Store) getLive(ctx context.Context, checked bool, ids []string) ([]stored, error) {
	if !checked {
		return s.client.getAll(ctx, s.names.alias, ids)
	}
	docs, err := s.client.getAll(ctx, s.names.alias, append(slices.Clip(ids), checkpointID))
	if err != nil {
		return nil, err
	}
	for i := range ids {
		docs[i].checkpoint = &docs[len(ids)]
	}
	return docs[:len(ids)], nil
}

// getAll is like mget, but returns an error if one of the documents cannot be read.
func (c *Client) getAll(ctx context.Context, alias string, ids []string) ([]stored, error) {
	docs, err := c.mget(ctx, alias, ids)
	for i := range docs {
		if err := docs[i].failure(); err != nil {
			return nil, err
		}
	}
	return docs, err
}

// mget returns one document for each id. It sends the ids in the body, where no proxy unescapes them.
func (c *Client) mget(ctx context.Context, alias string, ids []string) ([]stored, error) {
	var answer struct {
		Docs []stored `json:"docs"`
	}
	if err := c.do(ctx, esapi.MgetRequest{Index: alias, Body: jsonBody{map[string]any{"ids": ids}}}, &answer); err != nil {
		return nil, err
	}
	if len(answer.Docs) != len(ids) {
		return nil, fmt.Errorf("answer has %d documents, want %d", len(answer.Docs), len(ids))
	}
	return answer.Docs, nil
}
