package front

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/accesstest"
	"github.com/lanternist/lanternist/test/devstack"
)

// guardedNode is a node with the section access, and with its own keys and log.
type guardedNode struct {
	*node
	keys accesstest.Keys
	log  accesstest.Log
}

func (w *world) guardedNode(name string, change ...func(*route.Config)) *guardedNode {
	n := &guardedNode{}
	w.log = n.log.Logger(slog.LevelDebug)
	n.node = w.node(name, append(change, func(c *route.Config) { c.Token, c.Access = accesstest.Secret+accesstest.Token, &n.keys })...)
	n.log.Take()
	return n
}

func sentBy(caller string, more ...string) []string {
	return append([]string{"Authorization", accesstest.Authorization(caller)}, more...)
}

// A node that forwards has the matrix of a single daemon. The node that answers has it too, without audit records.
func TestMatrix(t *testing.T) {
	w := newWorld(t)
	w.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	a, b := w.guardedNode("a"), w.guardedNode("b")
	a.lead()
	for i, whole := range accesstest.ReadMatrix(t, "../../httpapi/testdata/matrix.txt") {
		callers, row := whole.Sample(i)
		probe := func(n *guardedNode, headers ...string) string {
			return row.Probe(t, callers, func(target, authorization string) (int, bool) {
				got := n.send(row.Method+" "+target, append(headers, "Authorization", authorization)...)
				must(t, got.err)
				asked, answering := b.log.Take(), a.log.Take()
				if strings.Contains(answering, "msg=audit") || strings.Contains(asked+answering, accesstest.Secret) {
					t.Errorf("%s %s: node a has logged %q, and node b %q", row.Method, target, answering, asked)
				}
				return got.status, strings.Count(asked, "phase=end") == 1
			})
		}
		if got := probe(b); got != row.Permitted {
			t.Errorf("%s %s permits %s, want %s", row.Method, row.Target, got, row.Permitted)
		}
		if got, want := probe(a, originHeader, "b", instanceHeader, "b"), strings.ReplaceAll(row.Permitted, "!", ""); got != want {
			t.Errorf("%s %s from a node permits %s, want %s", row.Method, row.Target, got, want)
		}
	}
}

func TestRoutesBetweenNodesNeedTokenAndInstance(t *testing.T) {
	w := newWorld(t)
	a, b := w.guardedNode("a"), w.guardedNode("b")
	a.lead()
	for _, path := range []string{positionsPath, reportsPath, ownPrefix + "/v1/views", strings.Replace(positionsPath, "internal", "%69nternal", 1)} {
		a.send("GET "+path, sentBy(accesstest.None, originHeader, "b", instanceHeader, "b")...).want(t, 401)
		a.send("GET "+path, sentBy("admin", originHeader, "b", instanceHeader, "b")...).want(t, 403)
		a.send("GET "+path, sentBy(accesstest.Token, originHeader, "b", instanceHeader, "guessed")...).want(t, 403)
		if got := a.log.Take(); strings.Count(got, "phase=refused") != 1 {
			t.Errorf("%s: the log has %s", path, got)
		}
		a.send("GET "+path, sentBy(accesstest.Token, originHeader, "b", instanceHeader, "b")...).want(t, 200)
	}
	if got := b.front.Positions(t.Context()); len(got) != 1 {
		t.Errorf("positions %v", got)
	}
}

func TestForwardedRequestKeepsItsCaller(t *testing.T) {
	const read = "GET /v1/views/orders/1?after=0/0"
	w := newWorld(t)
	a, b := w.guardedNode("a"), w.guardedNode("b")
	a.lead()
	a.keys.Edit(func(p *access.Principal) error { p.Scopes = []access.Scope{access.Locks}; return nil })
	b.send(read, sentBy("read")...).want(t, 403, "access.keys.read.scopes")
	a.keys.Edit(func(*access.Principal) error { return &access.Refusal{Reason: "removed"} })
	b.send(read, sentBy("read")...).want(t, 503, "the same section access")
	if got := b.send(read, sentBy(accesstest.Claims)...).want(t, 503); strings.Contains(got.body, "node a") || got.header.Get("Vary") != "Authorization" {
		t.Errorf("a restricted caller gets %v and %s", got.header, got.body)
	}
	a.keys.Edit(nil)

	// An append with project= reads its document in this way.
	const target = "/v1/views/orders/1?after=0/0"
	for caller, status := range map[string]int{"read:orders": 200, "read:other": 403, accesstest.None: 503} {
		ctx := context.WithValue(t.Context(), credentialKey{}, accesstest.Authorization(caller))
		if got := b.front.Get(ctx, target); got.Status != status {
			t.Errorf("Get as %s: %d %s", caller, got.Status, got.Body)
		}
	}

	for _, n := range []*guardedNode{a, b} {
		n.keys.Edit(func(p *access.Principal) error { p.Limits = access.Limits{Rate: 0.001, Burst: 1}; return nil })
	}
	b.send(read, sentBy("read")...).want(t, 200, `"by":"a"`)
	b.send(read, sentBy("read")...).want(t, 429)
	a.send(read, sentBy("read")...).want(t, 200)
	a.send(read, sentBy("read", originHeader, "b", instanceHeader, "guessed")...).want(t, 429)
}

func TestRefusingNodeIsNotReady(t *testing.T) {
	w := newWorld(t)
	w.options.Refusing = func() string { return "its keys differ" }
	a := w.node("a")
	a.lead()
	a.send("GET /readyz?for=reads").want(t, 503, "its keys differ")
}

func TestNodesShareReportsWhileNoneHoldsAView(t *testing.T) {
	w := newWorld(t)
	a, b, c := w.node("a"), w.node("b"), w.node("c")
	report := func(age time.Duration) sinks {
		at := time.Now().Add(-age)
		return sinks{reports: map[string]reads.Position{"orders.cache": {Generation: 1, Time: at, Current: at}}}
	}
	newer := report(time.Minute)
	a.front.SetReader(newer)
	b.front.SetReader(report(time.Hour))
	c.front.SetReader(sinks{})
	devstack.Eventually(t, time.Minute, func() error {
		want := newer.reports["orders.cache"].Current
		if got := c.front.Reports(t.Context())["orders.cache"]; got.Current.After(want) || got.Current.Before(want.Add(-time.Minute)) {
			return fmt.Errorf("the report is %+v, want one that is current at %s", got, want)
		}
		return nil
	})
}

func TestRestrictedCallerGetsTheRefusalOfTheSinks(t *testing.T) {
	const read = "GET /v1/views/orders/expired?wait=0s"
	w := newWorld(t)
	a := w.guardedNode("a")
	a.front.SetReader(sinks{})
	a.send(read, sentBy(accesstest.Claims)...).want(t, 503, "not composed")
	a.send(read, sentBy("read")...).want(t, 504, "no node holds")
}
