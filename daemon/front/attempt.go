package front

import (
	"bytes"
	"cmp"
	"maps"
	"net/http"
	"time"
)

// attempt passes the answer of a handler to the client, unless its status and headers show that another attempt is needed.
type attempt struct {
	client http.ResponseWriter
	accept func(status int, header http.Header) bool
	header http.Header

	decided, accepted bool
}

func newAttempt(client http.ResponseWriter, accept func(status int, header http.Header) bool) *attempt {
	return &attempt{client: client, accept: accept, header: http.Header{}}
}

// run calls a handler, and reports whether the client has got its answer.
func (a *attempt) run(handler http.Handler, r *http.Request) bool {
	handler.ServeHTTP(a, r)
	a.WriteHeader(http.StatusOK)
	return a.accepted
}

// Header implements http.ResponseWriter.
func (a *attempt) Header() http.Header { return a.header }

// WriteHeader implements http.ResponseWriter.
func (a *attempt) WriteHeader(status int) {
	if a.decided {
		return
	}
	if a.decided, a.accepted = true, a.accept(status, a.header); a.accepted {
		maps.Copy(a.client.Header(), a.header)
		a.client.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (a *attempt) Write(b []byte) (int, error) {
	if a.WriteHeader(http.StatusOK); !a.accepted {
		return len(b), nil
	}
	return a.client.Write(b)
}

// FlushError implements the flushing of http.ResponseController.
func (a *attempt) FlushError() error {
	if a.WriteHeader(http.StatusOK); !a.accepted {
		return nil
	}
	return http.NewResponseController(a.client).Flush()
}

// SetReadDeadline does nothing, because the body has been read. net/http now reads the connection to see whether the
// client has gone. If that read timed out, it would cancel this request and all later ones of the connection.
func (a *attempt) SetReadDeadline(time.Time) error { return nil }

// Unwrap lets http.ResponseController set the write deadline of the connection.
func (a *attempt) Unwrap() http.ResponseWriter { return a.client }

// recorder keeps the answer to a request that this node makes to itself.
type recorder struct {
	bytes.Buffer
	header http.Header
	status int
}

// Header implements http.ResponseWriter.
func (r *recorder) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter.
func (r *recorder) WriteHeader(status int) { r.status = cmp.Or(r.status, status) }
