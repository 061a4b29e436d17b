package route

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
)

// Gate answers or refuses requests before a route does, and counts them.
type Gate struct {
	cfg      *Config
	log      *slog.Logger
	metrics  *metrics
	fromNode func(*http.Request) bool // nil unless it guards the port of a node of a cluster
	limiter  *access.Limiter
	audit    *auditLog
}

// NewGate returns a gate. On the port of a node of a cluster, fromNode reports whether a node has sent a request.
// Elsewhere it is nil.
func NewGate(cfg *Config, log *slog.Logger, fromNode func(*http.Request) bool) *Gate {
	return &Gate{cfg: cfg, log: log, metrics: newRequestMetrics(), fromNode: fromNode, limiter: access.NewLimiter(), audit: newAuditLog(log)}
}

// Limiter returns the limiter that the gate applies to callers.
func (g *Gate) Limiter() *access.Limiter { return g.limiter }

// Guard checks every request before it is handled: web pages of other origins may only do what http.cors allows, the
// number of requests in flight is bounded, and a credential with the route's scope is required. next finds the principal
// in the context. Only a public request can have none.
func (g *Gate) Guard(next http.Handler) http.Handler {
	inFlight := make(chan struct{}, g.cfg.MaxRequests)
	next = g.identify(g.permit(g.boundBody(next)))
	return g.withoutPrefix(g.count(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		permitted, err := g.cfg.permitPage(w, r)
		reads := permitted && r.URL.Path == SharedLivePath // this POST changes nothing
		if err != nil && !reads {
			WriteProblem(w, NewProblem(codeOriginNotAllowed, "%v; if the page is your application's, list its origin in http.cors", err))
			return
		}
		if !g.cfg.Authenticates() && !isLoopback(hostOf(r.Host)) {
			// DNS rebinding: a web page whose host name resolves to this machine could otherwise read everything.
			WriteProblem(w, NewProblem(codeHostNotAllowed, "this server only accepts requests for %s; set http.token to reach it by another name", g.cfg.Listen))
			return
		}
		if !g.cfg.Authenticates() && (r.Header["Forwarded"] != nil || r.Header["X-Forwarded-For"] != nil) {
			WriteProblem(w, NewProblem(codeHostNotAllowed, "this server needs no credential, and so accepts no requests through a proxy; set http.token"))
			return
		}
		if g.cfg.isToken(CredentialOf(r)) { // also if the request is refused below
			trustConnection(r.Context())
		}
		if permitted && isPreflight(r) {
			answerPreflight(w, r)
			return
		}
		select {
		case inFlight <- struct{}{}:
			defer func() { <-inFlight }()
		default:
			WriteProblem(w, NewProblem(CodeOverloaded, "%d requests are in flight already", g.cfg.MaxRequests).RetryAfter(time.Second))
			return
		}
		g.watchClient(r)
		next.ServeHTTP(w, r)
	})))
}

// identify puts the principal into the context. It refuses a request without one, unless that is public.
func (g *Gate) identify(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		admitted := Admission{CredentialOf(r), g.cfg.AccessChanged()}
		switch p, err := g.cfg.Authenticate(r.Context(), admitted.Credential); {
		case err == nil:
			trustConnection(r.Context())
			ctx := access.NewContext(r.Context(), p)
			if p.Restricted() {
				w.Header().Add("Vary", "Authorization")
				ctx = context.WithValue(ctx, AdmissionKey{}, admitted)
			}
			identified := r.WithContext(ctx)
			defer func() { r.Pattern = identified.Pattern }() // for count
			next.ServeHTTP(w, identified)
		case isPublic(r):
			next.ServeHTTP(w, r)
		default:
			g.refuse(w, r, g.cfg.Unauthenticated(err), err.Error())
		}
	})
}

// boundBody bounds the size of a body, and the number of large ones.
func (g *Gate) boundBody(next http.Handler) http.Handler {
	appending := make(chan struct{}, maxAppends)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		size := int64(MaxBodyBytes)
		if g.fromNode != nil && strings.HasPrefix(r.URL.Path, NodesPath) {
			size = maxNodeBodyBytes
		}
		if IsApply(r) { // its checks have no overall time limit, and the client needs their result
			_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // fails only on a closed connection
		}
		if r.Method == http.MethodPost && isAppend(r.URL.Path) {
			size = MaxAppendBytes
			select {
			case appending <- struct{}{}:
				defer func() { <-appending }()
			default:
				WriteProblem(w, NewProblem(CodeOverloaded, "%d appends are in flight already", maxAppends).RetryAfter(time.Second))
				return
			}
		}
		if r.Body != http.NoBody {
			r.Body = http.MaxBytesReader(w, r.Body, size)
		}
		next.ServeHTTP(w, r)
	})
}

// withoutPrefix removes Config.Prefix from the path of requests that have it. Proxies that remove it themselves may
// decode the rest of the path, and ids with a slash are then lost.
func (g *Gate) withoutPrefix(next http.Handler) http.Handler {
	if g.cfg.Prefix == "" {
		return next
	}
	stripped := http.StripPrefix(g.cfg.Prefix, next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, g.cfg.Prefix+"/") {
			stripped.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// count measures requests by route and status.
func (g *Gate) count(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		recorder := &statusRecorder{ResponseWriter: w, status: http.StatusOK, prefix: g.cfg.Prefix}
		defer func() {
			cause := recover()
			aborted := cause == http.ErrAbortHandler //nolint:errorlint // net/http compares it in the same way
			if cause != nil && !aborted {
				g.panicked(recorder, r, cause)
			}
			route := r.Pattern
			route = cmp.Or(route, "none")
			g.metrics.requests.WithLabelValues(route, strconv.Itoa(recorder.status)).Inc()
			g.metrics.durations.WithLabelValues(route).Observe(time.Since(began).Seconds())
			if aborted {
				// Closes the connection, so that the client cannot mistake a partial answer for a whole one.
				panic(cause)
			}
		}()
		next.ServeHTTP(recorder, r)
	})
}

// panicked answers a request whose handler has a bug, or could not write its answer.
func (g *Gate) panicked(w *statusRecorder, r *http.Request, cause any) {
	if r.Context().Err() != nil {
		return // the client has gone: writing failed
	}
	g.log.Error("request failed", "method", r.Method, "path", r.URL.Path, "panic", cause, "stack", string(debug.Stack()))
	if !w.written {
		WriteProblem(w, NewProblem(CodeInternalError, "the request failed; see the log"))
	}
}

// hostOf returns a Host header without its port.
func hostOf(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		return name
	}
	return strings.Trim(host, "[]")
}

// statusRecorder records the status of an answer, and adds Config.Prefix to the path in its Location header.
type statusRecorder struct {
	http.ResponseWriter
	status  int
	written bool
	prefix  string // Config.Prefix
}

func (r *statusRecorder) WriteHeader(status int) {
	if path := r.Header().Get("Location"); !r.written && strings.HasPrefix(path, "/") {
		r.Header().Set("Location", r.prefix+path)
	}
	r.status, r.written = status, true
	r.ResponseWriter.WriteHeader(status)
}

func (r *statusRecorder) Write(b []byte) (int, error) {
	r.written = true
	return r.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController reach the original writer.
func (r *statusRecorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
