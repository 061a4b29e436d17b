package front

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/cluster"
)

func TestClusterAndMetrics(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b")
	b.front.SetReader(sinks{})
	b.send("GET /v1/cluster").want(t, 200, `"duties":[{"name":"source","term":0,"held":false},{"name":"view/orders","term":0,"held":false}]`)
	a.lead()
	w.give("", "view/removed")
	w.edit("b", func(n *cluster.Node) { n.Digest, n.Ready, n.Waiting = "other", false, "it loads" })
	got := into[wire.ClusterStatus](t, b.send("GET /v1/cluster"))
	if n := got.Nodes[1]; got.Node != "b" || got.Leader != "a" || len(got.Duties) != 2 || !n.DigestDiffers || n.Ready || n.Waiting != "it loads" || got.Nodes[0].DigestDiffers {
		t.Errorf("cluster %+v", got)
	}
	b.send("GET /v1/views").want(t, 200)
	b.send("GET /metrics").want(t, 200, "go_goroutines", `lanternist_cluster_duty_held{duty="source"} 0`, "lanternist_cluster_digest_differs 1",
		"lanternist_cluster_nodes_alive 2", "lanternist_cluster_nodes_ready 1", `lanternist_cluster_forwarded_requests_total{outcome="answered"} 1`)

	w.edit("a", func(n *cluster.Node) { n.Alive = false })
	b.send("GET /v1/status").want(t, 200, `"ready":false`, "node a holds the duty source, but sends no heartbeats", `"alive":false`)
	b.send("GET /metrics").want(t, 200, `lanternist_cluster_duty_vacant{duty="source"} 1`)
	b.lead()
	b.send("GET /metrics").want(t, 200, "lanternist_http_waiting 0", "lanternist_ready 1", `lanternist_cluster_duty_held{duty="source"} 1`,
		`lanternist_cluster_duty_term{duty="source"} 2`, `lanternist_cluster_takeovers_total{kind="source"} 1`)
}

func TestReadiness(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b")
	want := func(n *node, status int, texts ...string) {
		t.Helper()
		n.send("GET /healthz", "Authorization", "").want(t, 200)
		n.send("GET /readyz", "Authorization", "").want(t, status, texts...)
		n.send("GET /readyz?for=reads", "Authorization", "").want(t, status, texts...)
	}
	want(b, 503, "no node is the leader")
	b.front.SetReader(sinks{})
	want(b, 200)
	a.front.SetReader(sinks{unreadable: "its sink does not answer"})
	want(a, 503, "its sink does not answer")
	a.lead()
	want(a, 200)
	b.front.SetReader(sinks{unreadable: "its sink does not answer"})
	want(b, 503, "its sink does not answer")
	b.front.SetReader(sinks{unreadable: "cannot compile", needsHolder: true})
	want(b, 200)
	w.edit("a", func(n *cluster.Node) { n.Alive = false })
	want(b, 503, "cannot compile")
	w.edit("a", func(n *cluster.Node) { n.Alive = true })
	b.front.SetReader(nil)
	want(b, 200)
	a.front.Drain()
	want(a, 503, "the node is stopping")
	a.send("GET /v1/views/orders/1").want(t, 200)
}

func TestStartingFollowerIsNotReady(t *testing.T) {
	w := newWorld(t)
	w.options.Starting = func() bool { return true }
	a, b := w.node("a"), w.node("b")
	a.lead()
	a.send("GET /readyz?for=reads").want(t, 200)
	b.send("GET /readyz?for=reads").want(t, 503, "has not looked up all views")
	b.front.SetReader(sinks{}) // one view is not enough
	b.send("GET /readyz?for=takeover").want(t, 503, "has not looked up all views")
}

func TestStepDown(t *testing.T) {
	const path = "POST /v1/cluster/step-down"
	w := newWorld(t)
	var refusal error
	w.options.StepDown = func(_ context.Context, to string, _ bool) error {
		if refusal == nil {
			w.give(to, cluster.Source)
		}
		return refusal
	}
	a := w.node("a")
	a.send(path).want(t, 409, "no node is the leader")
	a.lead()
	a.send(path).want(t, 409, "no other node can become the leader")
	b, c := w.node("b"), w.node("c")
	w.edit("b", func(n *cluster.Node) { n.Ready, n.Waiting = false, "it loads" })
	w.edit("c", func(n *cluster.Node) { n.Digest = "other" })
	b.send(path).want(t, 409, "node b is not ready: it loads", "node c has other settings")
	b.send(path+"?to=c").want(t, 409, "--to c --adopt")
	b.send(path+"?to=a").want(t, 409, "node a is the leader already")
	b.send(path+"?to=x").want(t, 409, "there is no node")
	b.send(path+"?adopt=true").want(t, 422, "query.to")
	refusal = &httpapi.RefusedError{Problems: []string{"refused by the engine"}}
	b.send(path+"?to=c&adopt=true").want(t, 409, "nothing was changed: refused by the engine")

	refusal = nil
	moved := b.start(path + "?to=c&adopt=true")
	w.eventually("a question to the successor", func() bool { return c.proxy.Stats().Connections > 0 })
	c.open(Leader, false)
	moved().want(t, 200, `{"from":"a","leader":"c","term":2}`)

	w.edit("c", func(n *cluster.Node) { n.Alive = false })
	b.send(path+"?to=c").want(t, 409, "node c sends no heartbeats")
	b.send(path+"?to=a&adopt=true").want(t, 200, `{"leader":"a","term":3}`)
}
