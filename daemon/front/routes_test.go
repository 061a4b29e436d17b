package front

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/test/devstack"
)

type openAPI struct {
	Paths map[string]map[string]struct {
		Parameters []struct{ Name, In string }
		Responses  map[string]json.RawMessage
	}
}

// A new route fails here until it has a destination. A new header fails until it is forwarded.
func TestEveryRouteHasDestination(t *testing.T) {
	declared := map[string]destination{}
	for to, patterns := range destinations {
		for _, pattern := range patterns {
			declared[pattern] = to
		}
	}
	for path, methods := range into[openAPI](t, newWorld(t).node("a").send("GET /openapi.json")).Paths {
		for method, op := range methods {
			pattern := strings.ToUpper(method) + " " + path
			to, ok := declared[pattern]
			if delete(declared, pattern); !ok {
				t.Errorf("%s has no destination", pattern)
			}
			for _, p := range op.Parameters {
				if p.In == "header" && !slices.Contains(forwardedHeaders, http.CanonicalHeaderKey(p.Name)) {
					t.Errorf("%s reads the header %s, which is not forwarded", pattern, p.Name)
				}
			}
			if to != toSelf && (op.Responses["504"] == nil || method != "get" && op.Responses["502"] == nil) {
				t.Errorf("%s does not describe the answers of a node that forwards it", pattern)
			}
		}
	}
	if len(declared) > 0 {
		t.Errorf("destinations of routes that do not exist: %q", slices.Sorted(maps.Keys(declared)))
	}
}

// Each route is sent to a node without a duty, and must arrive at the node of its destination.
func TestEveryRouteArrives(t *testing.T) {
	w := newWorld(t)
	leader, holder, idle := w.node("leader"), w.node("holder"), w.node("idle")
	w.give("leader", cluster.Source)
	w.give("holder", orders)
	leader.open(Leader, false)
	holder.open(Follower, true)
	names := strings.NewReplacer("{view}", "orders", "{projector}", "orders.cache", "{id}", "orders=2Ecache.1.1.1")
	want := map[*node][]string{}
	for to, patterns := range destinations {
		at := cmp.Or(map[destination]*node{toSelf: idle, toSinks: holder, toView: holder, toProjector: holder, toLetters: holder}[to], leader)
		want[at] = append(want[at], patterns...)
		for _, pattern := range patterns {
			line := regexp.MustCompile(`\{\w+\}`).ReplaceAllString(names.Replace(pattern), "x")
			// The unknown parameter keeps every handler from running.
			idle.send(line+"?projector=orders.cache&no_such_parameter=1").want(t, http.StatusUnprocessableEntity)
		}
	}
	refused := regexp.MustCompile(`lanternist_http_requests_total\{route="([^"]+)",status="422"\}`)
	for _, n := range []*node{leader, holder} {
		slices.Sort(want[n])
		devstack.Eventually(t, patience, func() error {
			var got []string
			for _, match := range refused.FindAllStringSubmatch(n.send("GET /metrics").body, -1) {
				got = append(got, match[1])
			}
			if slices.Sort(got); !slices.Equal(got, want[n]) {
				return fmt.Errorf("node %s has got %q, want %q", n.name, got, want[n])
			}
			return nil
		})
	}
}

func TestReadsWithoutToken(t *testing.T) {
	w := newWorld(t)
	a, b := w.node("a"), w.node("b")
	a.lead()
	a.front.SetReader(sinks{})
	b.front.SetReader(sinks{})
	a.send("GET /v1/views/orders/1").want(t, 200, `"by":"a"`)
	b.send("GET /v1/views/orders/1").want(t, 200, `"by":"sink"`)
	b.send("GET /v1/views/orders/deleted").want(t, 404, "no document in the sink")
	b.send("GET /v1/views/orders/a%2Fb?after=0/0").want(t, 200, `"id":"a/b","by":"a"`)
	b.send("GET /v1/views/orders/1?min_version=0").want(t, 200, `"by":"a"`)
	b.send("GET /v1/views/orders/1?typo=1").want(t, 422, "query.typo")
	b.send("GET /v1/views/nothing/1").want(t, 404, `there is no view \"nothing\"`)
	if got := b.send("GET /v1/views/orders/large?after=0/0").want(t, 200); len(got.body) < 1<<20 {
		t.Errorf("a large document has %d bytes", len(got.body))
	}
	composed := b.send("GET /v1/views/orders/expired").want(t, 200, `"by":"a"`)
	if composed.header.Get("Lanternist-As-Of") != "" || composed.header.Get("Lanternist-Position") == "" {
		t.Errorf("headers %v", composed.header)
	}
	b.send("GET /v1/views/orders/expired", "If-None-Match", composed.header.Get("ETag")).want(t, 304)

	w.give("", cluster.Source, orders)
	b.send("GET /v1/views/orders/1").want(t, 200, `"by":"sink"`)
	b.send("GET /v1/views/orders/1?typo=1").want(t, 422, "refused by the reader")
	b.send("GET /v1/views/orders/withdrawn").want(t, 503, "a dead letter in the sink")
	b.send("GET /v1/views/orders/expired?wait=1ms").want(t, 504, "no node holds the duty view/orders")
}

func TestViewOnFollower(t *testing.T) {
	w := newWorld(t)
	a, b, c := w.node("a"), w.node("b"), w.node("c", func(c *route.Config) { c.Prefix = "/api" })
	w.give("a", cluster.Source)
	w.give("b", orders)
	a.open(Leader, false)
	holder := b.open(Follower, true)
	if got := c.send("POST /api/v1/views/orders/rebuild").want(t, 202).header["Location"]; !slices.Equal(got, []string{"/api/v1/views/orders/rebuild"}) {
		t.Errorf("Location is %q", got)
	}
	must(t, w.parts.Letters.Park(t.Context(), deadletter.Letter{Projector: "orders.cache", View: "orders", DocumentID: "1", Offset: 1, Class: "permanent", Reason: "refused"}))
	c.send("POST /v1/deadletters/redrive?all=true").want(t, 409, "view orders runs on node b", "--view orders")
	c.send("DELETE /v1/deadletters?all=true").want(t, 409, "nothing was discarded", "--view orders")
	if status := into[wire.Status](t, c.send("GET /v1/status")); !status.Ready || len(status.Projectors) != 1 || len(status.DeadLetters) != 1 || status.Cluster.Leader != "a" {
		t.Errorf("status %+v", status)
	}
	c.send("DELETE /v1/deadletters?view=orders").want(t, 202)
	for _, n := range []*node{a, b, c} {
		n.send("GET /v1/views/orders/rebuild").want(t, 200, `"view":"orders"`)
		n.send("GET /v1/deadletters/discard").want(t, 200, `"letters":1`)
		n.send("GET /v1/deadletters/redrive").want(t, 404)
		n.send("GET /v1/jobs").want(t, 200, `"kind":"rebuild"`, `"kind":"discard"`)
		n.send("GET /v1/views").want(t, 200, `"name":"orders"`)
		n.send("GET /v1/projectors").want(t, 200, `"projector":"orders.cache"`)
		n.send(`POST /v1/views/orders/sync {"token": "0/0", "ids": ["1"]}`).want(t, 200, `"by":"b"`)
		ctx := access.NewContext(t.Context(), &access.Principal{Scopes: []access.Scope{access.Read}})
		if got := n.front.Get(ctx, "/v1/views/orders/1?after=0/0&wait=&wait_for="); got.Status != 200 || !strings.Contains(string(got.Body), `"by":"b"`) {
			t.Errorf("node %s asks itself: %+v", n.name, got)
		}
	}
	b.advance(7)
	if got := c.front.Positions(t.Context())["orders.cache"]; got.LSN != 7 || got.Generation != 1 {
		t.Errorf("position %+v", got)
	}

	holder.DropView("orders")
	c.send("GET /v1/status").want(t, 200, `"ready":false`, "no node runs view orders")
	must(t, b.proxy.Refuse())
	c.send("GET /v1/status").want(t, 200, `"ready":false`, "view orders runs on node b, which does not report")
	c.send("GET /v1/projectors").want(t, 503, "node b")
}
