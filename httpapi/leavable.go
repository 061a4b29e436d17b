package httpapi

import (
	"context"
	"net/http"
)

// leavable is the answer to a read in a Lobby. It discards what is written after leaveToNextServer.
type leavable struct {
	http.ResponseWriter
	left bool
}

type leavableKey struct{}

// leaveToNextServer makes the Lobby repeat a read, if that has come through one. Nothing may have been written yet.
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

// Unwrap lets http.ResponseController reach the connection.
func (a *leavable) Unwrap() http.ResponseWriter { return a.ResponseWriter }
