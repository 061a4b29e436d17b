package search

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/elastic/elastic-transport-go/v8/elastictransport"
	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// replyBytesMax bounds one answer: 10,000 hits of 25 KiB.
const replyBytesMax = 256 << 20

var errAnswerSize = fmt.Errorf("answer is larger than %d bytes", replyBytesMax)

// call is a request by method and path, as Client.Do takes it and product.translate changes it.
type call struct {
	method string
	path   string // begins with /
	query  url.Values
	body   any // sent as JSON; nil sends nothing
}

// Do implements esapi.Request.
func (r call) Do(ctx context.Context, t esapi.Transport) (*esapi.Response, error) {
	var body io.Reader
	if r.body != nil {
		body = jsonBody{r.body}
	}
	req, err := http.NewRequestWithContext(ctx, r.method, r.path, body)
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	req.URL.RawQuery = r.query.Encode()
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	res, err := t.Perform(req) //nolint:bodyclose // the caller closes it, as that of every esapi.Response
	if err != nil {
		return nil, err
	}
	return &esapi.Response{StatusCode: res.StatusCode, Header: res.Header, Body: res.Body}, nil
}

// do sends a request and decodes the JSON of a 2xx answer into reply, unless it is nil. Other answers are a
// *statusError.
func (c *Client) do(ctx context.Context, r esapi.Request, reply any) error {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	var buf bytes.Buffer
	if err := c.exchange(ctx, r, &buf); err != nil {
		return err
	}
	if reply == nil {
		return nil
	}
	if err := json.Unmarshal(buf.Bytes(), reply); err != nil {
		return fmt.Errorf("decode answer: %w", err)
	}
	return nil
}

// jsonBody carries a value through esapi. Only bodyTransport encodes it, because its text depends on the product.
type jsonBody struct{ value any }

func (jsonBody) Read([]byte) (int, error) {
	return 0, errors.New("the body of the request was not encoded")
}
func (jsonBody) Close() error { return nil }

// bodyTransport is the esapi.Transport that completes a jsonBody or a bulkBody, and translates requests for OpenSearch.
type bodyTransport struct{ client *Client }

func (t bodyTransport) Perform(req *http.Request) (*http.Response, error) {
	if bulk, ok := req.Body.(*bulkBody); ok {
		req.ContentLength, req.GetBody = int64(len(bulk.whole)), bulk.again
	}
	body, isJSON := req.Body.(jsonBody)
	if !isJSON && !strings.HasSuffix(req.URL.Path, "/_pit") {
		return t.client.nodes.Perform(req)
	}
	p, err := t.client.recognize(req.Context())
	if err != nil {
		return nil, err
	}
	translated := p.translate(call{method: req.Method, path: req.URL.Path, body: body.value})
	req.URL.Path = translated.path
	if isJSON {
		text, err := json.Marshal(translated.body)
		if err != nil {
			return nil, fmt.Errorf("encode request: %w", err)
		}
		req.ContentLength, req.Body = int64(len(text)), io.NopCloser(bytes.NewReader(text))
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil }
	}
	return t.client.nodes.Perform(req)
}

// nodes are the nodes of the cluster. They implement esapi.Transport.
type nodes struct {
	*elastictransport.Client
	pool  *nodePool
	names string // for messages, without secrets
}

// Perform sends a request to one node, or to the next if that cannot be reached. Its error is an *unreachableError.
func (n *nodes) Perform(req *http.Request) (*http.Response, error) {
	res, err := n.Client.Perform(req)
	if err != nil {
		return nil, &unreachableError{nodes: n.names, err: err}
	}
	return res, nil
}

// exchange performs a request and reads the body of a 2xx answer into reply. Other answers are a *statusError.
func (c *Client) exchange(ctx context.Context, r esapi.Request, reply *bytes.Buffer) error {
	res, err := r.Do(ctx, bodyTransport{c})
	if err != nil {
		return err
	}
	defer res.Body.Close()
	n, err := reply.ReadFrom(io.LimitReader(res.Body, replyBytesMax+1))
	if err != nil {
		return sink.Unanswered(fmt.Errorf("read answer: %w", err))
	}
	if n > replyBytesMax {
		return errAnswerSize
	}
	if res.StatusCode/100 != 2 {
		return explainRefusal(res.Body, newStatusError(res.StatusCode, res.Header, reply.Bytes()))
	}
	return c.recordProduct(ctx, res.Header)
}
