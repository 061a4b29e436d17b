package search

import (
	"context"
	"fmt"
	"maps"
	"net/url"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// The functions of this file are for packages that have indices of their own, which are no views.

// Index returns the name of an index in the cluster, with the prefix that all have.
func (c *Client) Index(name string) string { return c.cfg.Prefix + name }

// Send sends a request and decodes the answer into reply, unless that is nil. Its errors have a class, as those of a
// Generation. The body is not translated for OpenSearch.
func (c *Client) Send(ctx context.Context, r esapi.Request, reply any) error {
	return classify(c.do(ctx, r, reply))
}

// SendRead is Send for a reader. While the cluster does not answer readers, it returns a sink.OpenError.
func (c *Client) SendRead(ctx context.Context, r esapi.Request, reply any) error {
	return c.cfg.Circuit.Read(ctx, func() error { return c.Send(ctx, r, reply) })
}

// Do is Send for a request by method and path. It sends body as JSON, and translates it for OpenSearch.
func (c *Client) Do(ctx context.Context, method, path string, query url.Values, body, reply any) error {
	return c.Send(ctx, call{method: method, path: path, query: query, body: body}, reply)
}

// PutTemplate stores an index template, whose "template" has flat "settings". If the cluster refuses the number of
// replicas in them, PutTemplate asks for one that the cluster accepts.
func (c *Client) PutTemplate(ctx context.Context, name string, body map[string]any) error {
	body = maps.Clone(body)
	template := body["template"].(object)
	required := maps.Clone(template["settings"].(object))
	for _, name := range replicaSettings {
		delete(required, name)
	}
	return classify(negotiate(template, required, func(index object) error {
		body["template"] = index
		return c.do(ctx, esapi.IndicesPutIndexTemplateRequest{Name: name, Body: jsonBody{body}}, nil)
	}))
}

// Put writes documents to an index. If the index does not exist, Elasticsearch creates it from its template. Version,
// failures and error have the same meaning as for Write of sink.Generation.
func (c *Client) Put(ctx context.Context, index string, version event.Offset, docs []views.Document) ([]sink.Failure, error) {
	w := &write{client: c, target: index, docs: docs, tail: appendTail(nil, version)}
	if err := w.run(ctx); err != nil {
		return nil, fmt.Errorf("write %d documents to %s: %w", len(docs), index, err)
	}
	return w.failures, nil
}
