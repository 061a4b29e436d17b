package front

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/faultproxy"
)

func (n *node) awaitHeld(requests int) {
	n.eventually("held requests", func() bool { return len(n.front.held) == requests })
}

func TestRequestsAreHeld(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b", func(c *route.Config) { c.MaxWaiters = 3 })
	b.send("GET /v1/events?wait=1ms").want(t, 504, "no node holds the duty source")
	b.send("POST /v1/queues/q/pull?wait=1ms").want(t, 503, "nothing was changed: no node holds the duty source")

	w.give("a", cluster.Source, orders)
	b.send("GET /v1/status").want(t, 200, `"ready":false`, "node a holds the duty source, but cannot answer yet: it opens its stores", `"cluster":{"node":"b"`)
	w.edit("a", func(n *cluster.Node) { n.Alive = false })
	read, write := b.start("GET /v1/views/orders/1?after=0/0"), b.start("POST /v1/views/orders/rebuild")
	sync := b.start(`POST /v1/views/orders/sync {"token": "0/0", "ids": ["1"], "wait": "30s"}`)
	b.awaitHeld(3)
	b.send("GET /v1/views").want(t, 503, "3 requests are held already")

	w.edit("a", func(n *cluster.Node) { n.Alive = true })
	a.awaitHeld(3)
	a.open(Leader, true)
	read().want(t, 200, `"by":"a"`)
	sync().want(t, 200, `"by":"a"`)
	write().want(t, 202)
}

// A read waits for its token at a holder that stops, is cut off, or loses its duty.
func TestReadMovesWithDuty(t *testing.T) {
	for name, fail := range map[string]func(a *node, s *httpapi.Server){
		"replaced": func(*node, *httpapi.Server) {},
		"stopped":  func(a *node, _ *httpapi.Server) { a.proxy.Hold(faultproxy.Both) },
		"killed":   func(a *node, _ *httpapi.Server) { must(a.t, a.proxy.Refuse()); a.proxy.Cut() },
		"draining": func(a *node, s *httpapi.Server) { s.Drain(); a.awaitHeld(1) },
	} {
		for _, asked := range []string{"a", "b", "c"} {
			t.Run(name+"/"+asked, func(t *testing.T) {
				w := newWorld(t)
				nodes := map[string]*node{"a": w.node("a"), "b": w.node("b"), "c": w.node("c")}
				a, b := nodes["a"], nodes["b"]
				server := a.lead()
				read := nodes[asked].start("GET /v1/views/orders/1?after=0/10&wait=30s")
				a.awaitWaiter()
				fail(a, server)
				b.advance(0x10)
				b.lead()
				read().want(t, 200, `"by":"b"`)
			})
		}
	}
}

func TestReadAtSilentHolderEnds(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b")
	a.lead()
	a.proxy.Hold(faultproxy.Both)
	read := b.start("GET /v1/views/orders/1?after=0/0&wait=1ms")
	w.eventually("a connection", func() bool { return a.proxy.Stats().Connections > 0 })
	w.edit("a", func(n *cluster.Node) { n.Alive = false })
	read().want(t, 504, "node a has not answered: it sends no heartbeats")
}

func TestWriteIsNotRepeated(t *testing.T) {
	for name, fail := range map[string]func(a *node){"stopped": func(*node) {}, "killed": func(a *node) { a.proxy.Cut() }} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			a, b := w.node("a"), w.node("b")
			a.lead()
			b.send("GET /v1/views").want(t, 200) // the transport repeats some requests on a connection that was used before
			a.proxy.Hold(faultproxy.ToClient)
			answer := make(chan reply, 1)
			go func() { answer <- b.send("POST /v1/views/orders/rebuild", "Idempotency-Key", "1") }()
			w.eventually("the rebuild", func() bool { return a.rebuilt() == 1 })
			fail(a)
			b.lead()
			if got := (<-answer).want(t, 502, "the outcome is unknown", "node a"); got.header.Get("Retry-After") != "" || a.rebuilt() != 1 || b.rebuilt() != 0 {
				t.Errorf("%d and %d rebuilds, headers %v", a.rebuilt(), b.rebuilt(), got.header)
			}
		})
	}
}

func TestWriteThatWasNotSentWaits(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b")
	a.lead()
	must(t, a.proxy.Refuse())
	write := b.start("POST /v1/views/orders/rebuild")
	b.awaitHeld(1)
	b.lead()
	write().want(t, 202)
}

func TestAnswerThatIsCutOffFails(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b")
	a.lead()
	a.proxy.ResetAfter(faultproxy.ToClient, 900<<10)
	if got := b.send("GET /v1/views/orders/large?wait=0s"); got.err == nil && got.status == http.StatusOK {
		t.Errorf("a part of an answer looks complete: %d bytes", len(got.body))
	}
}

func TestStreamsEndWithDuty(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b")
	a.lead()
	var streams []io.Reader
	for _, n := range []*node{a, b} {
		res, err := n.begin("GET /v1/events/stream")
		must(t, err)
		defer res.Body.Close()
		lines := bufio.NewReader(res.Body)
		if first, err := lines.ReadString('\n'); err != nil || !strings.HasPrefix(first, "retry:") {
			t.Fatalf("the stream of node %s begins with %q: %v", n.name, first, err)
		}
		streams = append(streams, lines)
	}
	a.proxy.Hold(faultproxy.Both)
	w.give("b", cluster.Source)
	for _, stream := range streams {
		_, err := io.Copy(io.Discard, stream)
		must(t, err)
	}
}

// recording passes the Last-Event-ID of each request that is answered with a stream.
type recording struct {
	http.RoundTripper
	resumed chan string
}

func (r recording) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := r.RoundTripper.RoundTrip(req)
	if err == nil && res.StatusCode == http.StatusOK {
		first := make([]byte, 1024)
		n, _ := res.Body.Read(first)
		res.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(strings.NewReader(string(first[:n])), res.Body), res.Body}
		r.resumed <- req.Header.Get("Last-Event-ID")
	} else if err == nil {
		r.resumed <- res.Status
	}
	return res, err
}

func TestClientFollowsAcrossTakeOver(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b", func(c *route.Config) { c.Wait = 1 })
	a.lead()
	resumed := make(chan string, 1000)
	c, err := client.New(client.Config{URL: b.front.URL(), Token: token, HTTP: &http.Client{Transport: recording{w.client.Transport, resumed}}})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- c.Follow(ctx, client.EventQuery{}, func(*client.Event) error { return nil })
		close(resumed)
	}()
	if first := <-resumed; first != "" {
		t.Fatalf("first request: %q", first)
	}
	w.give("", cluster.Source)
	if next := <-resumed; !strings.HasPrefix(next, "504") {
		t.Fatalf("request without a leader: %q", next)
	}
	b.lead()
	next := <-resumed
	for strings.HasPrefix(next, "504") {
		next = <-resumed
	}
	if stop(); !strings.HasSuffix(next, "-end") {
		t.Errorf("the stream continues after %q", next)
	}
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
