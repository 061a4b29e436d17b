package route

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"time"
)

// leavable is the ResponseWriter of a read in a Lobby. It discards what is written after LeaveToNextServer.
type leavable struct {
	http.ResponseWriter
	left     bool
	repeated bool // the body was read for an earlier Server
}

type leavableKey struct{}

// ServeLeavable passes a request to serve. It reports false if serve has left a read to the next server: nothing is
// written then, and r can be served again with repeated set. prefix is Config.Prefix.
func ServeLeavable(w http.ResponseWriter, r *http.Request, prefix string, repeated bool, serve http.HandlerFunc) (answered bool) {
	if !mayLeave(r.Method, strings.TrimPrefix(r.URL.Path, prefix)) {
		serve(w, r)
		return true
	}
	answer, body := &leavable{ResponseWriter: w, repeated: repeated}, &bytes.Buffer{}
	attempt := r.WithContext(context.WithValue(r.Context(), leavableKey{}, answer))
	attempt.URL = new(*r.URL) // a Server changes the query
	if r.Method == http.MethodPost {
		attempt.Body = io.NopCloser(io.TeeReader(r.Body, body))
	}
	if serve(answer, attempt); answer.left {
		clear(w.Header())
		r.Body = io.NopCloser(body)
	}
	return !answer.left
}

// mayLeave reports whether a request is a read that can wait. path has no prefix.
func mayLeave(method, path string) bool {
	ofView := strings.HasPrefix(path, "/v1/views/")
	if method == http.MethodPost {
		return ofView && strings.HasSuffix(path, "/sync")
	}
	return method == http.MethodGet && (ofView || strings.HasPrefix(path, "/v1/folds/") || path == "/v1/events/wait")
}

// LeaveIfReopening passes a waiting read to the next Server, if one follows.
func (c *Config) LeaveIfReopening(ctx context.Context) {
	if c.Reopens != nil && c.Reopens() {
		LeaveToNextServer(ctx)
	}
}

// LeaveToNextServer makes the Lobby, if there is one, repeat the read. Call it before anything is written.
func LeaveToNextServer(ctx context.Context) {
	if answer, ok := ctx.Value(leavableKey{}).(*leavable); ok {
		answer.left = true
	}
}

// WriteHeader implements http.ResponseWriter.
func (a *leavable) WriteHeader(status int) {
	if !a.left {
		a.ResponseWriter.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (a *leavable) Write(b []byte) (int, error) {
	if a.left {
		return len(b), nil
	}
	return a.ResponseWriter.Write(b)
}

// SetReadDeadline does nothing for a repeated request. net/http then reads the connection only to see whether the client
// has gone, and would cancel the request if that read timed out.
func (a *leavable) SetReadDeadline(t time.Time) error {
	if a.repeated {
		return nil
	}
	return http.NewResponseController(a.ResponseWriter).SetReadDeadline(t)
}

// Unwrap lets http.ResponseController reach the connection.
func (a *leavable) Unwrap() http.ResponseWriter { return a.ResponseWriter }
