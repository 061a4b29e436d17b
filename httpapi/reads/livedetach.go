package reads

import (
	"bytes"
	"context"
	"net"
	"net/http"
	"runtime/debug"
	"time"
)

// detach takes the connection of an HTTP/1.1 request from the server, and continues the stream on new goroutines. It
// reports false if the handler must send the stream itself.
//
// A handler keeps its deep stack, its request and the server's buffers, which are three quarters of a stream's memory.
// The port of a node is left alone, because it watches the answer and ends the request when the view moves.
func (st *liveStream) detach(w http.ResponseWriter, r *http.Request) bool {
	if st.routes.views.node != nil {
		return false
	}
	if a := sharedAnswerOf(r); a != nil { // the query's own goroutine continues it
		st.Out, st.Control, a.detached = a, http.NewResponseController(a), st
		return true
	}
	if r.ProtoMajor != 1 {
		return false
	}
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return false
	}
	st.Out, st.Control, st.Buf = conn, unbuffered{conn}, streamHead(w.Header())
	ctx, cancel := context.WithCancel(context.Background())
	st.routes.detached.Go(func() {
		defer cancel()
		awaitClose(conn)
	})
	st.routes.detached.Go(func() {
		defer conn.Close()
		defer st.close()
		defer func() {
			if cause := recover(); cause != nil { // as the server does for a handler
				st.routes.log.Error("live query failed", "view", st.request.view, "panic", cause, "stack", string(debug.Stack()))
			}
		}()
		if err := st.Flush(); err != nil {
			st.routes.metrics.ends.WithLabelValues(endClient).Inc()
			return
		}
		st.send(ctx)
	})
	return true
}

// streamHead returns the status line and the headers of an answer that ends with its connection.
func streamHead(header http.Header) []byte {
	header.Set("Connection", "close")
	header.Set("Date", time.Now().UTC().Format(http.TimeFormat))
	head := bytes.NewBufferString("HTTP/1.1 200 OK\r\n")
	_ = header.Write(head) // a Buffer does not fail
	return append(head.Bytes(), "\r\n"...)
}

// awaitClose blocks until either side closes a connection. A client that sends more data has misunderstood the answer,
// and is treated as disconnected.
func awaitClose(conn net.Conn) {
	_, _ = conn.Read(make([]byte, 1))
}

// unbuffered is the writeControl of a connection.
type unbuffered struct{ net.Conn }

// Flush does nothing.
func (unbuffered) Flush() error { return nil }
