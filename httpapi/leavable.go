package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"
)

// leavable is the ResponseWriter of a read in a Lobby. It discards what is written after leaveToNextServer.
type leavable struct {
	http.ResponseWriter
	left     bool
	repeated bool // the body was read for an earlier Server
}

type leavableKey struct{}

// mayLeave reports whether a request is a read that can wait. path has no prefix.
func mayLeave(method, path string) bool {
	ofView := strings.HasPrefix(path, "/v1/views/")
	if method == http.MethodPost {
		return ofView && strings.HasSuffix(path, "/sync")
	}
	return method == http.MethodGet && (ofView || strings.HasPrefix(path, "/v1/folds/") || path == "/v1/events/wait")
}

// leaveIfReopening passes a waiting read to the next Server, if one follows.
func (c *Config) leaveIfReopening(ctx context.Context) {
	if c.Reopens != nil && c.Reopens() {
		leaveToNextServer(ctx)
	}
}

// leaveToNextServer makes the Lobby, if there is one, repeat the read. Call it before anything is written.
func leaveToNextServer(ctx context.Context) {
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
