package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/lanternist/lanternist/internal/secret"
)

// Config configures how a Client reaches the daemon.
type Config struct {
	// URL is the daemon's URL, such as "http://127.0.0.1:8080", or that of a proxy with its path, such as
	// "https://example.com/lanternist". Required.
	URL string
	// Token is the daemon's http.token. Default: none.
	Token string
	// HTTP makes the requests. If it has a timeout, that must be longer than the waits that requests ask for. Default:
	// a client without a timeout. Requests end with their context.
	HTTP *http.Client
}

// Client sends requests to one daemon. It is safe for concurrent use.
type Client struct {
	base  string
	token string
	http  *http.Client
}

// New makes a client. It does no I/O.
func New(cfg Config) (*Client, error) {
	if err := secret.CheckURLs(cfg.URL); err != nil {
		return nil, fmt.Errorf("client: URL: %w", err)
	}
	u, err := url.Parse(cfg.URL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("client: URL %q: want one such as http://127.0.0.1:8080", secret.MaskURLs(cfg.URL))
	}
	c := &Client{base: strings.TrimRight(cfg.URL, "/"), token: cfg.Token, http: cfg.HTTP}
	if c.http == nil {
		c.http = &http.Client{}
	}
	return c, nil
}

// answerMax bounds an answer, in bytes: more than the largest document.
const answerMax = 128 << 20

// call makes a request and reads the answer into v. body is sent as JSON, unless it is nil. The error wraps *Error when
// the daemon answered with one.
func (c *Client) call(ctx context.Context, method, path string, query url.Values, body, v any) (http.Header, error) {
	res, err := c.send(ctx, method, path, query, body, nil)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(io.LimitReader(res.Body, answerMax+1))
	if err == nil && len(text) > answerMax {
		err = errors.New("the answer is too large")
	}
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	if err := json.Unmarshal(text, v); err != nil {
		return nil, fmt.Errorf("%s %s: read the answer: %w", method, path, err)
	}
	return res.Header, nil
}

// send makes a request, with more headers when there are some. The caller closes the body of the answer.
func (c *Client) send(ctx context.Context, method, path string, query url.Values, body any, header http.Header) (*http.Response, error) {
	var content io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, fmt.Errorf("%s %s: write the request: %w", method, path, err)
		}
		content = bytes.NewReader(text)
	}
	target := c.base + path
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, method, target, content)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	maps.Copy(req.Header, header)
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	res, err := c.http.Do(req)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	if res.StatusCode >= http.StatusBadRequest {
		defer res.Body.Close()
		return nil, fmt.Errorf("%s %s: %w", method, path, readError(res))
	}
	return res, nil
}
