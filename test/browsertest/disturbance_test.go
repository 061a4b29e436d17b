package browsertest

import (
	"context"
	"net/http"
	"strings"
	"sync"
)

// disturbance is what a proxy does with the API requests whose path contains a text: it holds their answers, or refuses them.
type disturbance struct {
	part  string
	ended chan struct{} // nil: the requests are refused
}

// hold stops the answers of some paths without closing their connections, also those of open streams.
func (d *deployment) hold(part string) (release func()) {
	ended := make(chan struct{})
	d.disturbed.Store(&disturbance{part, ended})
	return sync.OnceFunc(func() {
		d.disturbed.Store(nil)
		close(ended)
	})
}

// refuse answers 502 to the requests for some paths.
func (d *deployment) refuse(part string) (release func()) {
	d.disturbed.Store(&disturbance{part: part})
	return func() { d.disturbed.Store(nil) }
}

// disturbing returns a handler that applies the present disturbance.
func (d *deployment) disturbing(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		present := func() *disturbance {
			if now := d.disturbed.Load(); now != nil && strings.Contains(r.URL.Path, now.part) && !strings.Contains(r.URL.Path, "/ui/") {
				return now
			}
			return nil
		}
		if now := present(); now != nil && now.ended == nil {
			http.Error(w, "refused by the test", http.StatusBadGateway)
			return
		}
		next.ServeHTTP(&heldWriter{w, r.Context(), present}, r)
	})
}

type heldWriter struct {
	http.ResponseWriter
	ctx     context.Context
	present func() *disturbance
}

func (w *heldWriter) Write(data []byte) (int, error) {
	if now := w.present(); now != nil && now.ended != nil {
		select {
		case <-now.ended:
		case <-w.ctx.Done():
		}
	}
	return w.ResponseWriter.Write(data)
}

func (w *heldWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
