package front

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/accesstest"
	"github.com/lanternist/lanternist/test/livetest"
)

// observed is the projector of a node, with writes that can be followed.
type observed struct {
	*node
	observer atomic.Pointer[projectors.Observer]
}

func (o *observed) Definition() projectors.Definition { return projectors.Definition{View: o.view} }

func (o *observed) Observe(observer projectors.Observer) (projectors.Observation, error) {
	at := mirror.Progress{Offset: 1}
	o.observer.Store(&observer)
	observer.Reached(at)
	return projectors.Observation{Generation: "1", Horizon: func() mirror.Progress { return at }, Stop: func() {}}, nil
}

// change writes the document 1.
func (o *observed) change() {
	observer := *o.observer.Load()
	observer.Wrote("1", []byte(`{"id":"1","by":"a change"}`), 2, 2)
	observer.Reached(mirror.Progress{Offset: 2})
}

// holdLive makes a follower the holder of the view.
func (n *node) holdLive() *observed {
	o := &observed{node: n}
	n.give(n.name, orders)
	n.open(Follower, true, func(p *httpapi.Parts) { p.Views[0].Cache.Projector = o })
	return o
}

// follow opens a stream, and reads its first batch.
func (n *node) follow(target string, headers ...string) *livetest.Reader {
	n.t.Helper()
	res, err := n.begin("GET "+target, headers...)
	must(n.t, err)
	n.t.Cleanup(func() { res.Body.Close() })
	if res.StatusCode != http.StatusOK {
		n.t.Fatalf("%s: status %d", target, res.StatusCode)
	}
	stream := livetest.NewReader(res.Body)
	wantBatch(n.t, stream, `"ids":["1"]`)
	return stream
}

// wantBatch checks that the next batch has a text. The end of the stream counts as the text "end".
func wantBatch(t *testing.T, stream *livetest.Reader, text string) {
	t.Helper()
	var read strings.Builder
	for {
		e, err := stream.Next()
		if err != nil {
			read.WriteString("end")
			break
		}
		if read.Write(e.Data); string(e.Name) == "current" {
			break
		}
	}
	if !strings.Contains(read.String(), text) {
		t.Fatalf("the stream has %q, want %q", read.String(), text)
	}
}

func ticketURL(t *testing.T, r reply) string {
	t.Helper()
	return into[struct{ URL string }](t, r).URL
}

func TestLiveQueryIsServedByTheHolder(t *testing.T) {
	w := newWorld(t)
	leader, holder := w.guardedNode("leader"), w.guardedNode("holder", func(c *route.Config) { c.Prefix = "/inner" })
	asked := w.guardedNode("asked", func(c *route.Config) { c.Prefix, c.MaxLive = "/outer", 2 })
	w.give("leader", cluster.Source)
	leader.open(Leader, false)
	projector := holder.holdLive()

	target := ticketURL(t, asked.send("POST /v1/live/orders/1", sentBy("read:orders")...))
	if !strings.HasPrefix(target, "/outer/v1/subscriptions/orders?ticket=") {
		t.Fatalf("the ticket's URL is %s", target)
	}
	streams := []*livetest.Reader{
		asked.follow("/v1/live/orders/1", sentBy("read")...), asked.follow(target, sentBy(accesstest.None)...), holder.follow("/v1/live/orders/1", sentBy("read")...),
	}
	asked.send("GET /v1/live/orders/1", sentBy("read")...).want(t, 503, "2 live queries are forwarded")
	projector.change()
	for _, stream := range streams {
		wantBatch(t, stream, "a change")
	}

	holder.keys.Edit(func(p *access.Principal) error {
		if p.Name == "read:orders" {
			return &access.Refusal{Reason: "removed"}
		}
		return nil
	})
	wantBatch(t, streams[1], `"code":"unauthenticated"`)
	leader.send("GET "+strings.TrimPrefix(target, "/outer"), sentBy(accesstest.None)...).want(t, 401, "removed")
	w.give("leader", orders)
	wantBatch(t, streams[0], "end")
	wantBatch(t, streams[2], "end")
	if _, ticket, _ := strings.Cut(target, "="); strings.Contains(asked.log.Take()+holder.log.Take()+leader.log.Take(), ticket) {
		t.Error("a log has the ticket")
	}
}

func TestRefusedTicketRevealsNoView(t *testing.T) {
	w := newWorld(t)
	leader, holder, asked := w.node("leader"), w.node("holder"), w.node("asked")
	w.give("leader", cluster.Source)
	leader.open(Leader, false)
	holder.holdLive()
	asked.follow(ticketURL(t, asked.send("POST /v1/live/orders/1")), "Authorization", "")

	want := asked.send("GET /v1/subscriptions/other?ticket=x", "Authorization", "").want(t, 401, "ticket")
	same := func(situation string, headers ...string) {
		for _, view := range []string{"orders", "other"} {
			got := asked.send("GET /v1/subscriptions/"+view+"?ticket=x", append(headers, "Authorization", "")...).want(t, 401)
			got.header["Date"] = want.header["Date"]
			gotHeader, _ := json.Marshal(got.header)
			wantHeader, _ := json.Marshal(want.header)
			if got.body != want.body || string(gotHeader) != string(wantHeader) {
				t.Errorf("%s, %s gets %s %s, want %s %s", situation, view, gotHeader, got.body, wantHeader, want.body)
			}
		}
	}
	same("with a holder")
	same("from an unknown node", originHeader, "stranger")
	w.edit("holder", func(n *cluster.Node) { n.Alive = false })
	same("with a dead holder")
	w.give("", cluster.Source, orders)
	same("without a leader")
}

// The leader answers for the unknown view. The other view moves from a third node to the node that was asked.
func TestSharedConnectionFollowsItsViews(t *testing.T) {
	w := newWorld(t)
	leader, holder := w.guardedNode("leader"), w.guardedNode("holder", func(c *route.Config) { c.Prefix = "/inner" })
	asked := w.guardedNode("asked", func(c *route.Config) { c.Prefix = "/outer" })
	w.give("leader", cluster.Source)
	leader.open(Leader, false)
	holder.holdLive()
	known, unknown := livetest.New(livetest.Config{URL: "/v1/live/orders/1"}), livetest.New(livetest.Config{URL: "/v1/live/other/1"})
	ended := make(chan error, 1)
	go func() {
		ended <- livetest.Shared{"a": known, "b": unknown}.Run(t.Context(), livetest.Config{URL: asked.front.URL() + "/outer/v1/live", Credential: accesstest.Secret + "read"})
	}()
	await := func(by string) {
		w.eventually("the document by "+by, func() bool { return strings.Contains(string(known.State().Documents["1"].Body), by) })
	}
	await("holder")
	w.eventually("the refusal", func() bool { all := unknown.State().Problems; return len(all) > 0 && all[len(all)-1].Status == 404 })
	asked.send("GET /metrics").want(t, 200, "lanternist_live_shared_connections 1")
	projector := asked.holdLive()
	await("asked")
	projector.change()
	await("a change")
	asked.keys.Edit(func(*access.Principal) error { return &access.Refusal{Reason: "removed"} })
	if err := <-ended; !strings.Contains(err.Error(), "status 401") {
		t.Errorf("the connection has ended with %v", err)
	}
}
