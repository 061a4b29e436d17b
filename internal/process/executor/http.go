package executor

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/base/retryafter"
	"github.com/lanternist/lanternist/internal/cloud/outgoing"
)

// Service is an HTTP service that steps call.
type Service struct {
	// URL precedes the path of every request. Required.
	URL string
	// Headers are sent with every request. Default none.
	Headers map[string]string
	// Timeout limits one attempt. Default 10s.
	Timeout time.Duration
	// Concurrency limits the requests that are open at once. Default 16.
	Concurrency int
	// IdempotencyHeader has the ID that all attempts of a call share. Default Idempotency-Key.
	IdempotencyHeader string
}

// Limits of responses.
const (
	maxAnswer     = 1 << 20
	maxExcerpt    = 200 // bytes of a body in a reason
	maxRetryAfter = time.Hour
)

// client sends requests to a service.
type client struct {
	Service
	http *http.Client
	mark string // see answeredMark
}

func newClient(s Service) *client {
	s.Timeout, s.Concurrency = cmp.Or(s.Timeout, 10*time.Second), cmp.Or(s.Concurrency, 16)
	s.IdempotencyHeader = cmp.Or(s.IdempotencyHeader, "Idempotency-Key")
	options := outgoing.Options{Timeout: s.Timeout, ConnectTimeout: s.Timeout, IdleConnections: s.Concurrency, IdleTimeout: 30 * time.Second}
	return &client{Service: s, mark: answeredMark(s.URL), http: options.Client()}
}

// address returns the URL of a path, which must stay below that of the service.
func (c *client) address(path string) (string, error) {
	u, err := url.ParseRequestURI(path)
	if err != nil || !strings.HasPrefix(path, "/") || strings.ContainsAny(path, "# \\") ||
		slices.ContainsFunc(strings.Split(u.Path, "/"), func(s string) bool { return s == "." || s == ".." }) {
		return "", fmt.Errorf("%q is no path below the service: begin with /, and escape values with urlencode()", path)
	}
	return strings.TrimSuffix(c.URL, "/") + path, nil
}

// send makes one attempt.
func (c *client) send(ctx context.Context, one *call) outcome {
	address, err := c.address(one.HTTP.Path)
	if err != nil {
		return outcome{class: refused, reason: err.Error()}
	}
	req, err := http.NewRequestWithContext(ctx, one.HTTP.Method, address, bytes.NewReader(one.HTTP.Body))
	if err != nil {
		return outcome{class: blocked, reason: withoutURL(err)}
	}
	req.GetBody = nil // or the transport would repeat the request, and a refusal of the repetition would look certain
	req.Header.Set("User-Agent", "lanternist")
	req.Header.Set("Accept", "application/json")
	if one.HTTP.Body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	one.setContext(req.Header)
	for name, value := range c.Headers {
		req.Header.Set(name, value)
	}
	req.Header.Set(c.IdempotencyHeader, one.Key)
	resp, err := c.http.Do(req)
	if err != nil {
		return outcome{class: failed, reason: withoutURL(err), open: !isUnsent(err)}
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	if err != nil {
		return outcome{class: failed, reason: "read the response: " + err.Error()}
	}
	o := outcome{class: classify(resp.StatusCode), answer: body, wait: retryafter.Parse(resp.Header, time.Now(), maxRetryAfter)}
	o.status = resp.StatusCode
	o.open = resp.StatusCode == http.StatusBadGateway || resp.StatusCode == http.StatusGatewayTimeout // a proxy has given up
	if o.class != answered && one.Personal {
		o.reason = strings.TrimSpace(strconv.Itoa(resp.StatusCode) + " " + http.StatusText(resp.StatusCode))
	} else if o.class != answered {
		o.reason = strings.TrimSuffix(resp.Status+": "+string(body[:min(len(body), maxExcerpt)]), ": ")
	} else if len(body) > maxAnswer {
		o.reason = fmt.Sprintf("it has more than %d bytes", maxAnswer)
	}
	return o
}

// withoutURL returns the text of an error without the URL, which may have a secret.
func withoutURL(err error) string {
	if wrapper, ok := errors.AsType[*url.Error](err); ok {
		err = wrapper.Err
	}
	return err.Error()
}

// isUnsent reports whether a request has failed before there was a connection.
func isUnsent(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && (op.Op == "dial" || op.Op == "proxyconnect")
}

func classify(status int) class {
	switch {
	case status >= 500, status == http.StatusRequestTimeout, status == http.StatusConflict, status == http.StatusTooEarly,
		status == http.StatusTooManyRequests:
		return failed
	case status/100 == 3, status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusProxyAuthRequired:
		return blocked
	case status/100 == 2:
		return answered
	}
	return refused
}
