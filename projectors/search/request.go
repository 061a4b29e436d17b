package search

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/elastic/elastic-transport-go/v8/elastictransport"
	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors"
)

// replyBytesMax bounds one answer: 10,000 hits of 25 KiB.
const replyBytesMax = 256 << 20

var errAnswerSize = fmt.Errorf("answer is larger than %d bytes", replyBytesMax)

// call is a request by method and path, for requests with a JSON body and for those of other packages.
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
		text, err := json.Marshal(r.body)
		if err != nil {
			return nil, fmt.Errorf("encode request: %w", err)
		}
		body = bytes.NewReader(text)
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
	if own, ok := r.(call); ok {
		p, err := c.recognize(ctx)
		if err != nil {
			return err
		}
		r = p.translate(own)
	}
	res, err := r.Do(ctx, c.nodes)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	var buf bytes.Buffer
	if err := c.read(ctx, res.StatusCode, res.Header, res.Body, &buf); err != nil {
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

// nodes are the nodes of the cluster. They implement esapi.Transport.
type nodes struct {
	*elastictransport.Client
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
func (c *Client) exchange(req *http.Request, reply *bytes.Buffer) error {
	res, err := c.nodes.Perform(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	return c.read(req.Context(), res.StatusCode, res.Header, res.Body, reply)
}

// read reads the body of a 2xx answer into reply. Other answers are a *statusError.
func (c *Client) read(ctx context.Context, status int, header http.Header, body io.Reader, reply *bytes.Buffer) error {
	n, err := reply.ReadFrom(io.LimitReader(body, replyBytesMax+1))
	if err != nil {
		return projectors.Unanswered(fmt.Errorf("read answer: %w", err))
	}
	if n > replyBytesMax {
		return errAnswerSize
	}
	if status/100 != 2 {
		return explainRefusal(body, newStatusError(status, header, reply.Bytes()))
	}
	return c.recordProduct(ctx, header)
}
