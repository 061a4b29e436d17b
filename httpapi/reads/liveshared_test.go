package reads

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/livetest"
)

// sharedClient reads a shared connection. The key of each query is its index.
type sharedClient struct {
	*http.Response
	t      *testing.T
	events *livetest.Reader
	key    string
	unread map[string][]string
	last   map[string]string // the event ids
}

func sharedBody(paths ...string) (body sharedLiveBody) {
	for i, path := range paths {
		body.Queries = append(body.Queries, sharedLiveQuery{Key: strconv.Itoa(i), Path: liveTarget(path)})
	}
	return body
}

// share opens a shared connection, and checks its status.
func (w *liveWorld) share(caller string, status int, body sharedLiveBody, headers ...string) *sharedClient {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), livePatience)
	w.t.Cleanup(cancel)
	text, err := json.Marshal(body)
	must(w.t, err)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.http.URL+route.SharedLivePath, bytes.NewReader(text))
	must(w.t, err)
	for pair := range slices.Chunk(append(headers, "Authorization", "Bearer "+caller), 2) {
		req.Header.Set(pair[0], pair[1])
	}
	res, err := w.streams.RoundTrip(req)
	if must(w.t, err); res.StatusCode != status {
		w.t.Fatalf("%.200s: got %d, want %d", text, res.StatusCode, status)
	}
	return &sharedClient{Response: res, t: w.t, events: livetest.NewReader(res.Body), unread: map[string][]string{}, last: map[string]string{}}
}

// next describes the next event of a query.
func (c *sharedClient) next(query int) string {
	key := strconv.Itoa(query)
	for len(c.unread[key]) == 0 {
		e, err := c.events.Next()
		if errors.Is(err, io.EOF) {
			return "end"
		}
		if must(c.t, err); len(e.Name) == 0 {
			continue
		}
		var data struct {
			Key, ID string
			Status  json.Number
		}
		if must(c.t, json.Unmarshal(e.Data, &data)); data.Key != "" {
			c.key = data.Key
			continue
		}
		c.unread[c.key], c.last[c.key] = append(c.unread[c.key], string(e.Name)+data.ID+data.Status.String()), string(e.ID)
	}
	defer func() { c.unread[key] = c.unread[key][1:] }()
	return c.unread[key][0]
}

// want checks the next events of a query. It skips refusals with 429 before a start.
func (c *sharedClient) want(query int, events string) *sharedClient {
	c.t.Helper()
	for want := range strings.FieldsSeq(events) {
		got := c.next(query)
		for want == "start" && got == "problem429" {
			got = c.next(query)
		}
		if got != want {
			c.t.Fatalf("query %d has %s in place of %s in %q", query, got, want, events)
		}
	}
	return c
}

func TestSharedQueries(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.Prefix = "/api" })
	w.write(adas("1"))
	body := sharedBody("/1", "?filter=status:open status:open", "/v1/live/nowhere", "?q=x")
	c := w.share("member", 200, body).want(0, "start put1 current").want(1, "start put1 current").want(2, "problem404").want(3, "problem422")
	w.write(adas("2"))
	c.want(1, "put2 current")
	w.awaitPlaces(2)
	w.awaitMetric("lanternist_live_shared_connections", "1")
	c.Body.Close()
	w.awaitPlaces(0)
	w.awaitMetric("lanternist_live_shared_connections", "0")

	body.Queries[1].Last = c.last["1"]
	c = w.share("member", 200, body).want(0, "start put1 current").want(1, "start put2 current")
	w.promote()
	c.want(0, "start put1 current").want(1, "start put1 put2 current")
	w.server.Drain()
	c.want(0, "end").want(2, "problem404 end")
}

func TestSharedRefusals(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.share("no such key", 401, sharedBody("/1"))
	for _, queries := range [][]sharedLiveQuery{
		nil, {}, {{Key: ""}}, {{Key: "a"}, {Key: "a"}}, {{Key: "a", Last: "1\n"}}, sharedBody(make([]string, 101)...).Queries,
	} {
		w.share("member", 422, sharedLiveBody{queries})
	}
	w.share("member", 413, sharedBody(strings.Repeat("x", route.MaxBodyBytes)))
	for _, path := range []string{"/v1/status", "/v1/live", "/v1/live/", "/../../status", "/%zz", "/1\n", "//1", w.http.URL + "/v1/live/tickets"} {
		w.share("admin", 200, sharedBody(path)).want(0, "problem422 end")
	}
	w.apply(t, ticketRules, func(c ticketCallers) { c["reader"].Scopes = []access.Scope{"read:other"} })
	w.share("reader", 200, sharedBody("/1")).want(0, "problem403 end")

	c := w.share("member", 200, sharedBody("/1")).want(0, "start current")
	w.apply(t, ticketRules, func(c ticketCallers) { delete(c, "member") })
	w.write(adas("1"))
	c.want(0, "problem401 end")
}

func TestSharedQueriesWaitForPlaces(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.apply(t, ticketRules, func(c ticketCallers) { c["member"].Limits = access.Limits{Live: 1} })
	first := w.share("member", 200, sharedBody("/1")).want(0, "start current")
	second := w.share("member", 200, sharedBody("/1")).want(0, "problem429")
	w.share("member", 429, sharedBody(make([]string, sharedWaiting)...))
	first.Body.Close()
	second.want(0, "start current")
}

// Single streams would cost 525 here. The limits are the defaults, and the reads need most of the burst.
func TestSharedReconnectionsLeaveReads(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.write(adas("1"))
	w.apply(t, ticketRules, func(c ticketCallers) {
		c["member"].Limits = access.Limits{Rate: 50, Burst: 200, Concurrent: 16, Live: access.DefaultLive}
		c["guest"].Limits = access.Limits{Rate: 0.0001, Burst: 2}
	})
	for n := 1; n <= 14; n++ {
		c := w.share("member", 200, sharedBody(slices.Repeat([]string{"/1"}, n)...))
		for query := range n {
			c.want(query, "start put1 current")
		}
		c.Body.Close()
	}
	for range 150 {
		w.ask(http.MethodGet, "member", "/v1/views/tickets/1").want(t, 200)
	}
	w.share("guest", 200, sharedBody("/2", "/2")).want(0, "start current").want(1, "problem429")
}

func TestSharedConnectionOfAnyOriginHasHeartbeats(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.Access, c.CORS, c.StreamHeartbeat = nil, []string{"*"}, time.Millisecond })
	page := []string{"Origin", "https://app.example", "Sec-Fetch-Site", "cross-site"}
	c := w.share("", 200, sharedBody("/1?after=1/0&wait=30s"), page...)
	begin, err := io.ReadAll(io.LimitReader(c.Body, 20))
	if must(t, err); !strings.Contains(string(begin), "\n\n:\n\n") || c.Header.Get("Access-Control-Allow-Origin") != "*" {
		t.Errorf("got %q with %v", begin, c.Header)
	}
	newLiveWorld(t, followedInMemory).share("member", 403, sharedBody("/1"), page...)
}

// Two forwarded streams arrive in turns, in pieces of every size, and are cut off.
func TestSharedEventsStayWhole(t *testing.T) {
	t.Parallel()
	const whole = "retry: 7\n\nevent: put\ndata: {}\n\nevent: current\nid: 1.a\ndata: {}\n\n"
	for size := 1; size <= len(whole); size++ {
		out := httptest.NewRecorder()
		c := &sharedConnection{routes: &liveRoutes{cfg: &route.Config{}}, writer: route.SSEWriter{Out: out, Control: http.NewResponseController(&sharedAnswer{})}}
		answers := []*sharedAnswer{{query: &sharedQuery{sharedLiveQuery{Key: "0"}, c}}, {query: &sharedQuery{sharedLiveQuery{Key: "1"}, c}}}
		for piece := range slices.Chunk([]byte(whole+"event: current\nid: 2.a\n"), size) {
			for _, a := range answers {
				_, err := a.Write(piece)
				must(t, err)
			}
		}
		for i, a := range answers {
			must(t, a.finish())
			got := ""
			for part := range strings.SplitSeq(out.Body.String(), "event: query\n") {
				if own, ok := strings.CutPrefix(part, fmt.Sprintf("data: {\"key\":\"%d\"}\n\n", i)); ok && strings.HasSuffix(own, "\n\n") {
					got += own
				}
			}
			if got != whole || a.query.Last != "1.a" {
				t.Fatalf("pieces of %d: got %q, id %q", size, got, a.query.Last)
			}
		}
	}
}
