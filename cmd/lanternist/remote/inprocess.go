package remote

import (
	"bytes"
	"context"
	"io"
	"net/http"
)

// InProcess returns a client that passes its requests to a handler, without a network and without a credential.
func InProcess(h http.Handler) *Client {
	return &Client{HTTP: &http.Client{Transport: handlerTransport{h}}, Base: "http://localhost", recognized: true}
}

// handlerTransport answers requests with a handler. It keeps each answer in memory, so it cannot be used for streams.
type handlerTransport struct{ handler http.Handler }

// RoundTrip implements http.RoundTripper.
func (t handlerTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	if req.Body == nil {
		req.Body = http.NoBody // as in a server
	}
	defer req.Body.Close()
	w := &recorder{header: http.Header{}, status: http.StatusOK}
	t.handler.ServeHTTP(w, req)
	if err := context.Cause(req.Context()); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: w.status, Status: http.StatusText(w.status), Header: w.header, Body: io.NopCloser(w)}, nil
}

// recorder is an http.ResponseWriter that keeps the answer.
type recorder struct {
	bytes.Buffer
	header http.Header
	status int
}

func (r *recorder) Header() http.Header    { return r.header }
func (r *recorder) WriteHeader(status int) { r.status = status }
