package reads

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path"
	"runtime/debug"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// costShared is the cost of opening a query on a shared connection. The caller has a separate bucket for it, so
	// reconnections do not use up the rate for reads. The default burst opens a full connection at once.
	costShared = 2
	// turnWaitMax is the longest wait for that bucket. A query that would wait longer gets 429.
	turnWaitMax = time.Second
)

// reopenPauses begins with short pauses, because the client's former connection may be about to free its places.
var reopenPauses = backoff.Config{Min: 250 * time.Millisecond, Max: retrySpread}

// sharedQuery is one query of a shared connection. It acts as the client of a single stream, and passes its GET to the
// handler of the port. So scopes, rules, places and forwarding apply as to any other request.
type sharedQuery struct {
	sharedLiveQuery
	connection *sharedConnection
}

// awaitTurn blocks until the caller's rate allows it to open the query, or ctx ends. It refuses a long wait.
func (q *sharedQuery) awaitTurn(ctx context.Context) *route.Problem {
	for ctx.Err() == nil {
		wait := q.connection.routes.sharedLimiter.Spend(q.connection.principal, costShared)
		if wait > turnWaitMax {
			return route.OverLimit(wait)
		}
		if wait == 0 || backoff.Sleep(ctx, wait) != nil {
			break
		}
	}
	return nil //nolint:nilerr // run notices the end of ctx
}

// run reopens the query until it is over or ctx ends. refusal is the result of its first awaitTurn.
func (q *sharedQuery) run(ctx context.Context, refusal *route.Problem) {
	c := q.connection
	defer func() {
		if cause := recover(); cause != nil { // the server does the same for a handler
			c.routes.log.Error("live query failed", "panic", cause, "stack", string(debug.Stack()))
			c.end(nil)
		}
	}()
	for pauses := backoff.New(reopenPauses); ctx.Err() == nil; refusal = q.awaitTurn(ctx) {
		a := &sharedAnswer{query: q, header: http.Header{}}
		if refusal != nil {
			route.WriteProblem(a, refusal)
		} else {
			q.get(ctx, a)
		}
		if ctx.Err() != nil {
			return
		}
		pause := pauses.Next()
		switch err := a.finish(); {
		case err != nil, a.problem == http.StatusUnauthorized:
			c.routes.log.Debug("shared connection of live queries ended", "status", cmp.Or(a.problem, a.status), "error", err)
			c.end(nil)
			return
		case a.problem == 0: // all streams may have ended at the same time
			pauses.Reset()
			pause = retryLeast + rand.N(shortSpread(c.routes.carried.count()))
		case a.problem != http.StatusTooManyRequests && a.problem < http.StatusInternalServerError:
			return
		case a.status == http.StatusOK: // a stream has failed, perhaps under load
			pause = time.Second + rand.N(retrySpread-time.Second)
		}
		if backoff.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// get requests the query once, and returns at the end of the answer.
func (q *sharedQuery) get(ctx context.Context, a *sharedAnswer) {
	s, outer := q.connection.routes, q.connection.request
	given, _, _ := strings.Cut(q.Path, "?")
	target, err := url.ParseRequestURI(s.cfg.Prefix + strings.ReplaceAll(q.Path, " ", "%20"))
	if err != nil || !strings.HasPrefix(given, route.SharedLivePath+"/") || path.Clean(target.EscapedPath()) != target.EscapedPath() {
		route.WriteProblem(a, route.NewProblem(route.CodeInvalidRequest, "%.200q is not the path of a live query; want one such as /v1/live/orders/3", q.Path))
		return
	}
	r := &http.Request{
		Method: http.MethodGet, URL: target, Host: outer.Host, RemoteAddr: outer.RemoteAddr, Body: http.NoBody,
		Header: http.Header{"Authorization": outer.Header["Authorization"], "Last-Event-Id": {q.Last}},
	}
	s.port.ServeHTTP(a, r.WithContext(context.WithValue(ctx, route.SharedAnswerKey{}, a)))
	if st := a.detached; st != nil {
		defer st.close()
		st.send(ctx)
	}
}

// sharedAnswer is the answer to the GET of a sharedQuery. It passes whole events to the connection.
type sharedAnswer struct {
	query    *sharedQuery
	header   http.Header
	status   int
	pending  []byte      // an incomplete event, or the body of a refusal
	detached *liveStream // continues the answer after its handler; may be nil
	problem  int         // the status in the "problem" event, or 0
}

// sharedAnswerOf returns nil unless a sharedQuery has made the request.
func sharedAnswerOf(r *http.Request) *sharedAnswer {
	a, _ := r.Context().Value(route.SharedAnswerKey{}).(*sharedAnswer)
	return a
}

// Header implements http.ResponseWriter.
func (a *sharedAnswer) Header() http.Header { return a.header }

// WriteHeader implements http.ResponseWriter.
func (a *sharedAnswer) WriteHeader(status int) { a.status = cmp.Or(a.status, status) }

// Write implements http.ResponseWriter. A forwarded stream arrives in pieces that may end anywhere.
func (a *sharedAnswer) Write(data []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	searched := max(0, len(a.pending)-1)
	end := bytes.LastIndex(data, eventEnd)
	if a.status == http.StatusOK && a.pending == nil && end >= 0 && end+len(eventEnd) == len(data) {
		return len(data), a.pass(data)
	}
	a.pending = append(a.pending, data...)
	if end = bytes.LastIndex(a.pending[searched:], eventEnd); end < 0 || a.status != http.StatusOK {
		return len(data), nil
	}
	events := a.pending[:searched+end+len(eventEnd)]
	a.pending = append([]byte(nil), a.pending[len(events):]...)
	return len(data), a.pass(events)
}

// FlushError does nothing, because Write sends each whole event.
func (*sharedAnswer) FlushError() error { return nil }

// SetWriteDeadline does nothing, because the connection bounds its writes itself.
func (*sharedAnswer) SetWriteDeadline(time.Time) error { return nil }

var eventEnd = []byte("\n\n")

// pass sends whole events, and records what a client needs to open the query again.
func (a *sharedAnswer) pass(events []byte) error {
	for block := range bytes.SplitSeq(events, eventEnd) {
		if rest, ok := bytes.CutPrefix(block, []byte("event: current\nid: ")); ok {
			id, _, _ := bytes.Cut(rest, []byte("\n"))
			a.query.Last = string(id)
		} else if rest, ok := bytes.CutPrefix(block, []byte(route.ProblemEvent)); ok {
			var p struct{ Status int }
			if err := json.Unmarshal(rest, &p); err != nil {
				return fmt.Errorf("read the problem of a stream: %w", err)
			}
			a.problem = p.Status
		}
	}
	return a.query.connection.send(a.query, events)
}

// finish sends a refusal as a "problem" event. It drops the incomplete event of a stream that was cut off.
func (a *sharedAnswer) finish() error {
	if a.WriteHeader(http.StatusOK); a.status == http.StatusOK {
		return nil
	}
	route.OneLine(a.pending)
	return a.pass(fmt.Appendf(nil, "%s%s\n\n", route.ProblemEvent, bytes.TrimSpace(a.pending)))
}
