package outgoing

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// errorBytes is the largest size that is read of an error's body.
const errorBytes = 64 << 10

// APITransport returns a new transport for the API of a cloud. It returns answers as they are stored, and pings idle
// HTTP/2 connections.
func APITransport() *http.Transport {
	t := Options{IdleConnections: 32, NoCompression: true}.Transport()
	t.HTTP2 = &http.HTTP2Config{SendPingTimeout: 30 * time.Second, PingTimeout: 15 * time.Second}
	return t
}

// API sends requests to a service whose answers are short. Its fields are not changed after the first request.
type API struct {
	// HTTP sends the requests.
	HTTP *http.Client
	// Sign authenticates a request. May be nil.
	Sign func(r *http.Request, body []byte) error
	// Decode completes an error with the service's description in its answer.
	Decode func(e *StatusError, header http.Header, body []byte)
}

// Request is a request to an API.
type Request struct {
	Method string
	URL    *url.URL
	Header http.Header
	Body   []byte
	// Success is the only status that means success. Default: any 2xx.
	Success int
}

// String names the request without its parameters, which may be secret.
func (r Request) String() string {
	return r.Method + " " + r.URL.Scheme + "://" + r.URL.Host + r.URL.EscapedPath()
}

// Call sends a request once, and returns the body of the answer. If the status does not mean success, the error
// wraps a *StatusError.
func (a *API) Call(ctx context.Context, r Request) ([]byte, error) {
	answer, err := a.send(ctx, r)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode/100 != 2 || r.Success != 0 && answer.StatusCode != r.Success {
		body, err := io.ReadAll(io.LimitReader(answer.Body, errorBytes))
		refusal := &StatusError{Request: r.String(), Status: answer.StatusCode}
		a.Decode(refusal, answer.Header, body)
		return nil, errors.Join(refusal, err)
	}
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return nil, fmt.Errorf("%s: read the answer: %w", r, err)
	}
	return body, nil
}

func (a *API) send(ctx context.Context, r Request) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, r.URL.String(), bytes.NewReader(r.Body))
	if err != nil {
		return nil, err
	}
	if r.Header != nil {
		req.Header = r.Header.Clone()
	}
	if a.Sign != nil {
		if err := a.Sign(req, r.Body); err != nil {
			return nil, fmt.Errorf("authenticate: %w", err)
		}
	}
	answer, err := a.HTTP.Do(req)
	if err != nil {
		return nil, WithoutURL(err)
	}
	return answer, nil
}

// StatusError is an answer that refuses a request.
type StatusError struct {
	Request string // the method and the address, without parameters
	Status  int
	Code    string // the service's name of the error; may be ""
	Message string // may be ""
	ID      string // for the service's support; may be ""
}

// Error implements error.
func (e *StatusError) Error() string {
	text := fmt.Sprintf("%s: %d %s", e.Request, e.Status, cmp.Or(e.Code, http.StatusText(e.Status)))
	if message := strings.Join(strings.Fields(e.Message), " "); message != "" {
		text += ": " + message
	}
	if e.ID != "" {
		text += " (request " + e.ID + ")"
	}
	return text
}

// WithoutURL returns the cause of an error of net/http or net/url. The error itself has the URL, which may have a
// secret. Other errors, and nil, are returned as they are.
func WithoutURL(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err
	}
	return err
}
