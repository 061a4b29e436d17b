package executor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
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

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/secret"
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
	// CAFile is a PEM file with the authority that signed the service's certificate. Default the system's.
	CAFile string
	// RenewableURL and RenewableHeaders are read again when the service answers 401 or 403. Default none.
	RenewableURL     *secret.Value
	RenewableHeaders map[string]*secret.Value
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
	return &client{Service: s, mark: answeredMark(s.URL), http: options.ClientTrusting(s.CAFile)}
}

// checkPath returns an error unless a path stays below the URL of the service.
func checkPath(path string) error {
	u, err := url.ParseRequestURI(path)
	if err != nil || !strings.HasPrefix(path, "/") || strings.ContainsAny(path, "# \\") ||
		slices.ContainsFunc(strings.Split(u.Path, "/"), func(s string) bool { return s == "." || s == ".." }) {
		return fmt.Errorf("%q is no path below the service: begin with /, and escape values with urlencode()", path)
	}
	return nil
}

// newRequest returns the request of a call, with the secrets of a login.
func (c *client) newRequest(ctx context.Context, one *call, login *outgoing.Login) (*http.Request, error) {
	address := strings.TrimSuffix(login.URL(c.URL, c.RenewableURL), "/") + one.HTTP.Path
	req, err := http.NewRequestWithContext(ctx, one.HTTP.Method, address, bytes.NewReader(one.HTTP.Body))
	if err != nil {
		return nil, err
	}
	req.GetBody = nil // or the transport would repeat the request, and a refusal of the repetition would look certain
	req.Header.Set("User-Agent", "lanternist")
	req.Header.Set("Accept", "application/json")
	if one.HTTP.Body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	one.setContext(req.Header)
	login.SetHeaders(req.Header, c.Headers, c.RenewableHeaders)
	req.Header.Set(c.IdempotencyHeader, one.Key)
	return req, nil
}

// send makes one attempt. It has a second request if the service refuses a secret that has changed in its file.
func (c *client) send(ctx context.Context, one *call) outcome {
	if err := checkPath(one.HTTP.Path); err != nil {
		return outcome{class: refused, reason: err.Error()}
	}
	both, cancel := context.WithTimeout(ctx, c.Timeout) // the call's lease does not allow for two timeouts
	defer cancel()
	var login outgoing.Login
	var req *http.Request
	resp, err := login.Send(func() (_ *http.Response, err error) {
		if login.Repeated() {
			ctx = both
		}
		if req, err = c.newRequest(ctx, one, &login); err != nil {
			return nil, err
		}
		return c.http.Do(req)
	})
	if req == nil || errors.Is(err, outgoing.ErrNoAuthorities) {
		return outcome{class: blocked, reason: outgoing.WithoutURL(err).Error()}
	}
	if err != nil {
		return outcome{class: failed, reason: outgoing.WithoutURL(err).Error(), open: !isUnsent(err)}
	}
	defer resp.Body.Close()
	o := readOutcome(resp, one, c.secretsOf(req))
	if login.Refused() {
		o.reason = login.Explain(errors.New(o.reason)).Error()
	}
	return o
}

// secretsOf returns the secrets of a request, the longest first. Of a header it takes the last word, such as a token.
func (c *client) secretsOf(req *http.Request) (secrets []string) {
	if password, ok := req.URL.User.Password(); ok {
		secrets = append(secrets, password, base64.StdEncoding.EncodeToString([]byte(req.URL.User.Username()+":"+password)))
	}
	for name := range c.Headers {
		if value := req.Header.Get(name); secret.IsSecretHeader(name, value) {
			secrets = append(secrets, value[strings.LastIndexByte(value, ' ')+1:])
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) })
	return slices.DeleteFunc(secrets, func(s string) bool { return s == "" })
}

// readOutcome reads the response to a call. The status counts even if the body is unreadable. The reason does not
// repeat the secrets.
func readOutcome(resp *http.Response, one *call, secrets []string) outcome {
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	if err != nil {
		body = nil // it may end within a secret
	}
	o := outcome{class: classify(resp.StatusCode), answer: body, wait: backoff.RetryAfter(resp.Header, time.Now(), maxRetryAfter)}
	o.status, o.summary = resp.StatusCode, strings.TrimSpace(strconv.Itoa(resp.StatusCode)+" "+http.StatusText(resp.StatusCode))
	o.open = resp.StatusCode == http.StatusBadGateway || resp.StatusCode == http.StatusGatewayTimeout // a proxy has given up
	if o.class != answered && one.Personal {
		o.reason = o.summary
	} else if o.class != answered {
		for _, s := range secrets {
			body = bytes.ReplaceAll(body, []byte(s), []byte("****"))
		}
		o.reason = strings.TrimSuffix(resp.Status+": "+string(body[:min(len(body), maxExcerpt)]), ": ")
	} else if err != nil {
		o.reason = "read the response: " + err.Error()
		if one.usesAnswer() && one.attempt < one.Retry.Attempts {
			o.class = failed // a repetition may bring the whole answer
		}
	} else if len(body) > maxAnswer {
		o.reason = fmt.Sprintf("it has more than %d bytes", maxAnswer)
	}
	return o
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
