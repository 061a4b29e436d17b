package httpapi

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
)

// handlerGroup ends the handlers of a server and waits for them. http.Server.Close does not wait.
type handlerGroup struct {
	ctx     context.Context // the parent of the requests' contexts
	cancel  context.CancelFunc
	running sync.RWMutex // each handler has a read lock
}

func newHandlerGroup(ctx context.Context) *handlerGroup {
	g := &handlerGroup{}
	g.ctx, g.cancel = context.WithCancel(ctx)
	return g
}

// track returns a handler that stop waits for.
func (g *handlerGroup) track(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !g.running.TryRLock() {
			route.WriteProblem(w, route.NewProblem(route.CodeUnavailable, "the daemon is stopping").RetryAfter(time.Second))
			return
		}
		defer g.running.RUnlock()
		next.ServeHTTP(w, r)
	})
}

// adopt is like track, for requests of another server. Their contexts also end with the group's.
func (g *handlerGroup) adopt(next http.Handler) http.Handler {
	return g.track(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := route.UntilDrained(r.Context(), g.ctx)
		defer cancel()
		next.ServeHTTP(w, r.WithContext(ctx))
	}))
}

// wait blocks until all handlers have returned. Later requests are refused.
func (g *handlerGroup) wait() { g.running.Lock() }

// stop ends the contexts of all requests, and blocks until their handlers have returned. Later requests are refused.
func (g *handlerGroup) stop() {
	g.cancel()
	g.wait()
}
