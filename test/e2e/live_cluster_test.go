package e2e

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestClusterLive reads as end users through both nodes, each of which holds one view. It then kills the follower.
func TestClusterLive(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	users, r := newTaskUsers(t), randomSource(t)
	// Nodes need http.token to reach each other.
	c := installCluster(t, clusterOptions{
		tables: taskTables, views: taskViews(), section: "views: {task: b}", more: users.section(),
		environment: []string{"TOKEN=the-token-of-the-cluster"},
	})
	c.database.Exec(tasksSchema, fillTasks)
	for _, n := range c.nodes {
		n.credential = users.credentials["operator"]
		n.edit("http: {", `http: {token: "${TOKEN}", `)
	}
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	c.stepDownTo(a)
	c.runsOn("task", b)
	w := newLiveWorld(t, users, a.installation)
	for _, n := range c.nodes {
		for _, caller := range []string{"ada", "cy"} {
			for _, q := range taskQueries(r) {
				w.subscribe(&subscriber{taskQuery: q, caller: caller, at: n.installation})
			}
		}
		for _, view := range c.views {
			for _, from := range c.nodes {
				w.subscribe(&subscriber{taskQuery: tasksByFilter(view, "id:*", "true"), caller: "bob", at: n.installation, ticketFrom: from.installation})
			}
		}
	}
	w.settle(w.subscribers...)
	w.pagesThrough("ada", a.installation, b.installation)
	w.sameAt(a.installation, b.installation)
	w.whileWriting(r, func() {})
	w.settle(w.subscribers...)

	killed := b.last
	w.whileWriting(r, b.kill)
	w.settle(slices.DeleteFunc(slices.Clone(w.subscribers), func(s *subscriber) bool {
		return s.at == b.installation || s.ticketFrom == b.installation
	})...)

	// The view returns to its node, and the streams follow it.
	b.start()
	c.runsOn("task", b)
	w.whileWriting(r, func() {})
	w.settle(w.subscribers...)
	w.keepsSecrets(a.last, killed, b.last)
}

// sameAt checks that two nodes give a member the same searches and the same past, without hidden or foreign data.
func (w *liveWorld) sameAt(first, second *installation) {
	w.t.Helper()
	before := w.in.position()
	w.commit("UPDATE tasks SET secret = 'hidden too' WHERE id = 2")
	w.commit("UPDATE tasks SET note = 'changed', secret = 'hidden again' WHERE id IN (2, 101)")
	token := w.in.position()
	for _, view := range []string{"task", "found"} {
		for _, c := range []struct {
			caller, path, query string
			status              int
			want                string
		}{
			{"ada", "/search", "filter=note:changed&facets=tenant&sort=id", http.StatusOK, `"total":1,`},
			{"ada", "/search", "filter=members:bob", http.StatusUnprocessableEntity, "members"},
			{"ada", "/2/history", "from=" + before, http.StatusOK, `"was":"note 2","is":"changed"`},
			{"ada", "/2/diff", "from=" + before + "&to=" + token, http.StatusOK, `"was":"note 2","is":"changed"`},
			{"ada", "/2", "as_of=" + before, http.StatusOK, `"note":"note 2"`},
			{"ada", "/101/history", "", http.StatusNotFound, ""},
			{"cy", "/1/history", "", http.StatusForbidden, ""}, // the rule lacks history: true
		} {
			query, err := url.ParseQuery(c.query)
			check(w.t, err)
			var bodies [][]byte
			for _, at := range []*installation{first, second} {
				w.answer(at, "key", "/v1/views/"+view+"/search", token, nil)
				a, err := at.withCredential(w.credentials[c.caller]).ask(http.MethodGet, "/v1/views/"+view+c.path, query)
				check(w.t, err)
				if a.status != c.status || !strings.Contains(string(a.body), c.want) || mentions(string(a.body), hiddenMarker) || mentions(string(a.body), foreignMarker) {
					w.t.Errorf("%s%s?%s at %s: status %d, want %d with %s: %s", view, c.path, c.query, at.base, a.status, c.status, c.want, a.body)
				}
				bodies = append(bodies, w.withoutDuration(a.body))
			}
			if !jsonscan.Same(bodies[0], bodies[1]) {
				w.t.Errorf("%s%s?%s differs between the nodes:\n%s\n%s", view, c.path, c.query, bodies[0], bodies[1])
			}
		}
	}
}

func (w *liveWorld) withoutDuration(answer []byte) []byte {
	var members map[string]json.RawMessage
	check(w.t, json.Unmarshal(answer, &members))
	delete(members, "took_ms")
	answer, err := json.Marshal(members)
	check(w.t, err)
	return answer
}
