package rest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/outgoing"
)

const (
	// attempts is the largest number of times that a request is sent.
	attempts = 6
	// errorBytes is the largest size that is read of an error's body.
	errorBytes = 64 << 10
)

// Client sends the requests of one store. Its fields are not changed after the first request.
type Client struct {
	// HTTP sends the requests.
	HTTP *http.Client
	// Sign authenticates a request. It is called for each attempt. May be nil.
	Sign func(r *http.Request, body []byte) error
	// Decode completes an error with the service's description in its answer.
	Decode func(e *Error, header http.Header, body []byte)
	// Pin limits a request to the object that an earlier request has read. first is the header of that answer. Pin
	// returns false if this is impossible. Default: the request has the ETag as condition.
	Pin func(r *Request, first http.Header) bool
	// Once means that the caller repeats requests itself. Default: a request is sent up to six times.
	Once bool
	// Backoff configures the waits between attempts. Default: 200ms to 10s.
	Backoff backoff.Config
}

// NewHTTP returns an HTTP client for a store. A request may take as long as its contents need. A Client ends it if the
// server is silent for two minutes.
func NewHTTP() *http.Client {
	options := outgoing.Options{IdleConnections: 32, NoCompression: true} // objects are returned as they are stored
	t := options.Transport()
	t.ResponseHeaderTimeout = silenceMax + time.Second // for requests without a Client
	t.HTTP2 = &http.HTTP2Config{SendPingTimeout: 30 * time.Second, PingTimeout: 15 * time.Second}
	return options.ClientOver(t)
}

// Request is a request that can be sent again.
type Request struct {
	Method string
	URL    *url.URL
	Header http.Header
	Body   []byte
	// Accept reports whether a status means success. Default: 2xx.
	Accept func(status int) bool
	// Failed reports whether the body of an accepted answer is an error. Only Read and ReadStatus call it. May be nil.
	Failed func(body []byte) bool
}

// Do sends a request until it succeeds or fails with a permanent error. The caller closes the body of the answer.
func (c *Client) Do(ctx context.Context, r Request) (*http.Response, error) {
	for wait := c.backoff(); ; {
		answer, err := c.once(ctx, r)
		if err == nil {
			return answer, nil
		}
		if err := c.again(ctx, &wait, err); err != nil {
			return nil, err
		}
	}
}

// Read is Do for an answer whose body is short.
func (c *Client) Read(ctx context.Context, r Request) (http.Header, []byte, error) {
	_, header, body, err := c.ReadStatus(ctx, r)
	return header, body, err
}

// ReadInto is Read, and decodes the body with a function such as json.Unmarshal.
func (c *Client) ReadInto(ctx context.Context, r Request, unmarshal func([]byte, any) error, into any) error {
	_, body, err := c.Read(ctx, r)
	if err != nil {
		return err
	}
	if err := unmarshal(body, into); err != nil {
		return fmt.Errorf("%s: read the answer: %w", r, err)
	}
	return nil
}

// ReadStatus is Read for requests where several statuses mean success.
func (c *Client) ReadStatus(ctx context.Context, r Request) (status int, header http.Header, body []byte, err error) {
	for wait := c.backoff(); ; {
		status, header, body, err = c.read(ctx, r)
		if err == nil {
			return status, header, body, nil
		}
		if err := c.again(ctx, &wait, err); err != nil {
			return 0, nil, nil, err
		}
	}
}

func (c *Client) read(ctx context.Context, r Request) (status int, header http.Header, body []byte, err error) {
	answer, err := c.once(ctx, r)
	if err != nil {
		return 0, nil, nil, err
	}
	body, err = io.ReadAll(answer.Body)
	if err = errors.Join(err, answer.Body.Close()); err != nil {
		return 0, nil, nil, &connectionError{fmt.Errorf("%s: read the answer: %w", r, err)}
	}
	if r.Failed != nil && r.Failed(body) {
		return 0, nil, nil, c.refusal(r, answer, body)
	}
	return answer.StatusCode, answer.Header, body, nil
}

// again waits for the next attempt after a temporary error. It returns other errors, and that of the last attempt.
func (c *Client) again(ctx context.Context, wait *backoff.Backoff, err error) error {
	if c.Once || ctx.Err() != nil || !passing(err) || wait.Attempts() == attempts-1 {
		return err
	}
	if ended := wait.Wait(ctx); ended != nil {
		return fmt.Errorf("%w; the last attempt: %w", ended, err)
	}
	return nil
}

func (c *Client) backoff() backoff.Backoff {
	if c.Backoff == (backoff.Config{}) {
		return backoff.New(backoff.Config{Min: 200 * time.Millisecond, Max: 10 * time.Second})
	}
	return backoff.New(c.Backoff)
}

// String names the request without its parameters, which may be secret.
func (r Request) String() string {
	return r.Method + " " + r.URL.Scheme + "://" + r.URL.Host + r.URL.EscapedPath()
}

// once sends a request once, and returns its answer if the status means success.
func (c *Client) once(ctx context.Context, r Request) (*http.Response, error) {
	watch := newWatchdog(ctx)
	answer, err := c.send(watch, r)
	if err != nil {
		watch.stop()
		return nil, err
	}
	watch.watchAnswer(answer)
	if r.Accept != nil && r.Accept(answer.StatusCode) || r.Accept == nil && answer.StatusCode/100 == 2 {
		return answer, nil
	}
	body, reading := io.ReadAll(io.LimitReader(answer.Body, errorBytes))
	return nil, errors.Join(c.refusal(r, answer, body), reading, answer.Body.Close())
}

func (c *Client) send(watch *watchdog, r Request) (*http.Response, error) {
	req, err := http.NewRequestWithContext(watch.ctx, r.Method, r.URL.String(), bytes.NewReader(r.Body))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r, err)
	}
	u := *r.URL
	req.URL = &u // with the escaping of the path that the store has chosen
	if r.Header != nil {
		req.Header = r.Header.Clone()
	}
	if c.Sign != nil {
		if err := c.Sign(req, r.Body); err != nil {
			return nil, fmt.Errorf("%s: authenticate: %w", r, watch.explain(err))
		}
	}
	watch.watchRequest(req)
	answer, err := c.HTTP.Do(req)
	if err != nil {
		if wrapped := new(url.Error); errors.As(err, &wrapped) {
			err = wrapped.Err // without the URL, which may have a secret
		}
		return nil, &connectionError{fmt.Errorf("%s: %w", r, watch.explain(err))}
	}
	return answer, nil
}

// refusal returns the error that an answer describes.
func (c *Client) refusal(r Request, answer *http.Response, body []byte) *Error {
	e := &Error{Request: r.String(), Status: answer.StatusCode}
	c.Decode(e, answer.Header, body)
	if r.Method == http.MethodGet && errors.Is(e.Kind, blob.ErrExists) {
		e.Kind = nil // the object was replaced while it was read
	}
	return e
}

// connectionError is the error of a request that was not answered.
type connectionError struct{ error }

func (e *connectionError) Unwrap() error { return e.error }

// passing reports whether a request may succeed if it is sent again.
func passing(err error) bool {
	if errors.Is(err, errSilent) {
		return false
	}
	if e := new(Error); errors.As(err, &e) {
		return e.Passing || e.Status == http.StatusRequestTimeout || e.Status == http.StatusTooManyRequests ||
			e.Status >= 500 && e.Status != http.StatusNotImplemented && e.Status != http.StatusHTTPVersionNotSupported
	}
	return errors.As(err, new(*connectionError))
}
