package reads

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// sharedWaiting is how many queries of shared connections may exceed a limit of places. They wait for a place.
const sharedWaiting = 100

type sharedLiveInput struct {
	Body sharedLiveBody
}

type sharedLiveBody struct {
	Queries []sharedLiveQuery `json:"queries" minItems:"1" maxItems:"100" nullable:"false" doc:"The queries that the connection carries."`
}

type sharedLiveQuery struct {
	Key  string `json:"key" minLength:"1" maxLength:"100" doc:"Names the query in the stream. It is unique in the request."`
	Path string `json:"path" doc:"Path and query of the GET of this live query, without http.prefix." example:"/v1/live/orders?filter=status:paid"`
	Last string `json:"last_event_id,omitempty" pattern:"^[ -~]*$" patternDescription:"an event id" doc:"The id of the query's last event current."`
}

// Resolve implements huma.Resolver.
func (in *sharedLiveInput) Resolve(huma.Context) (errs []error) {
	seen := map[string]bool{}
	for i, q := range in.Body.Queries {
		if seen[q.Key] {
			errs = append(errs, &huma.ErrorDetail{
				Location: fmt.Sprintf("body.queries[%d].key", i), Value: q.Key, Message: "an earlier query has this key; give each query its own",
			})
		}
		seen[q.Key] = true
	}
	return errs
}

func (s *liveRoutes) registerShared(api huma.API) {
	op := route.Get("follow-queries", route.SharedLivePath, "live", "Follow several live queries on one connection")
	op.Method = http.MethodPost
	op.Responses = route.SSEResponses(`The event query {"key"} names the query of the following events, which are those of its GET. ` +
		"A refusal is the query's event problem. After 429 or 5xx the daemon opens the query again, and 401 ends the connection.")
	huma.Register(api, op, func(ctx context.Context, in *sharedLiveInput) (*huma.StreamResponse, error) {
		p, err := s.views.caller(ctx)
		if err != nil {
			return nil, err
		}
		leave, refusal := s.carry(p, len(in.Body.Queries))
		if refusal != nil {
			return nil, refusal
		}
		return &huma.StreamResponse{Body: func(out huma.Context) {
			defer leave()
			r, _ := humago.Unwrap(out)
			c := &sharedConnection{routes: s, principal: p, request: r, writer: route.NewSSEWriter(out, s.cfg)}
			c.serve(out.Context(), in.Body.Queries)
		}}, nil
	})
}

// carry counts the queries of a connection. Waiting queries hold no place, so places alone do not bound them.
func (s *liveRoutes) carry(p *access.Principal, queries int) (leave func(), _ *route.Problem) {
	if p = new(*p); p.Limits.Live > 0 {
		p.Limits.Live += sharedWaiting
	}
	var taken []func()
	leave = func() {
		for _, free := range taken {
			free()
		}
	}
	for range queries {
		free, refusal := s.carried.enter(p)
		if refusal != nil {
			leave()
			refusal.Detail = "too many live queries are open or wait for a place; close some"
			return nil, refusal
		}
		taken = append(taken, free)
	}
	return leave, nil
}

// sharedConnection sends the streams of several live queries to one client.
type sharedConnection struct {
	routes    *liveRoutes
	principal *access.Principal
	request   *http.Request
	end       context.CancelCauseFunc

	mu     sync.Mutex // guards the rest, and is held during a write
	writer route.SSEWriter
	named  *sharedQuery // the query that the last "query" event named
	err    error        // ends all further writes
}

// serve runs the queries until all are over, or the connection ends.
func (c *sharedConnection) serve(ctx context.Context, queries []sharedLiveQuery) {
	s := c.routes
	s.metrics.shared.Inc()
	defer s.metrics.shared.Dec()
	ctx, c.end = context.WithCancelCause(ctx)
	defer c.end(nil)
	defer context.AfterFunc(s.views.ending, func() { c.end(route.ErrEnding) })()
	done := make(chan struct{})
	err := c.send(nil, appendRetry(nil, time.Second, retrySpread))
	go func() {
		defer close(done)
		c.follow(ctx, queries)
	}()
	heartbeat := time.NewTicker(s.cfg.StreamHeartbeat)
	defer heartbeat.Stop()
	for err == nil && !isClosed(done) {
		select {
		case <-heartbeat.C:
			err = c.send(nil, []byte(":\n\n"))
		case <-done:
		}
	}
	<-done
	if errors.Is(context.Cause(ctx), route.ErrEnding) {
		err = c.send(nil, appendRetry(nil, retryLeast, shortSpread(s.carried.count())))
	}
	if err != nil {
		s.log.Debug("shared connection of live queries lost", "error", err)
	}
}

// follow starts the queries at the caller's rate, and waits until they end. Those without a Last id start first.
func (c *sharedConnection) follow(ctx context.Context, queries []sharedLiveQuery) {
	slices.SortStableFunc(queries, func(a, b sharedLiveQuery) int { return cmp.Compare(len(a.Last), len(b.Last)) })
	var running sync.WaitGroup
	for _, given := range queries {
		q := &sharedQuery{sharedLiveQuery: given, connection: c}
		refusal := q.awaitTurn(ctx)
		running.Go(func() { q.run(ctx, refusal) })
	}
	running.Wait()
}

// send writes whole events of q, or of the connection if q is nil. An error ends the connection. The time limit
// includes the wait for other queries, because a query keeps its batch meanwhile.
func (c *sharedConnection) send(q *sharedQuery, events []byte) error {
	deadline := time.Now().Add(c.routes.cfg.StreamStall)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return c.err
	}
	w := &c.writer
	defer borrowBuffer(w)()
	if q != nil && q != c.named {
		w.Buf = append(appendJSON(append(w.Buf, "event: query\ndata: {\"key\":"...), q.Key), "}\n\n"...)
		c.named = q
	}
	w.Buf, w.Stall = append(w.Buf, events...), time.Until(deadline)
	if c.err = w.Flush(); c.err == nil {
		// Extend the deadline, because HTTP/2 would also apply the shortened one to the idle stream.
		c.err = w.Control.SetWriteDeadline(time.Now().Add(c.routes.cfg.StreamHeartbeat + c.routes.cfg.StreamStall))
	}
	if c.err != nil {
		c.end(nil)
	}
	return c.err
}
