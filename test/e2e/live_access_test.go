package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
	"github.com/lanternist/lanternist/test/testplan"
)

// awaitEnd waits until a client has ended, and returns its state.
func awaitEnd(t *testing.T, c *livetest.Client) (state livetest.State) {
	t.Helper()
	devstack.Eventually(t, reachWithin, func() error {
		if state = c.State(); !state.Ended {
			return fmt.Errorf("the live query has not ended; its problems are %v", state.Problems)
		}
		return nil
	})
	return state
}

// TestLiveAccessEnds ends streams by an expired JWT, a narrowed rule, a removed rule and a revoked key.
func TestLiveAccessEnds(t *testing.T) {
	t.Parallel()
	users := newTaskUsers(t)
	w := newLiveWorld(t, users, users.install(t, false, taskViews()))
	d := w.in.start()
	d.ready()
	all := tasksByFilter("task", "id:*", "true")
	follow := func(caller string, ticketFrom *installation) *subscriber {
		return w.subscribe(&subscriber{taskQuery: all, caller: caller, at: w.in, ticketFrom: ticketFrom})
	}
	members, manager, key := []*subscriber{follow("ada", nil), follow("dee", w.in)}, follow("cy", nil), follow("key", nil)
	w.settle(w.subscribers...)
	w.expire(all)

	// Members no longer see the note. A client that resumes must also lose the notes that it has.
	w.commit("ALTER VIEW visible RENAME TO earlier", `CREATE VIEW visible AS SELECT caller, id,
		CASE WHEN caller IN ('cy', 'key') THEN document ELSE document - 'note' END AS document FROM earlier`)
	w.in.put("task", strings.Replace(string(taskViews()["task"]), "rank, note]", "rank]", 1))
	w.in.want(t, 0, "~ rules.task", "apply")
	w.commit("UPDATE tasks SET note = 'hidden from now on', rank = rank + 1 WHERE id < 12")
	w.settle(w.subscribers...)

	withoutMembers, _, _ := strings.Cut(string(taskViews()["task"]), "  - {rule: member")
	w.in.put("task", withoutMembers)
	w.in.edit(hashOfKey(w.credentials["key"]), hashOfKey(access.NewKey()))
	w.in.want(t, 0, "~ key.reader", "apply")
	w.commit("UPDATE tasks SET rank = 777")
	for _, s := range append(members, key) {
		state := awaitEnd(t, s.client)
		allowed := map[bool][]int{false: {http.StatusForbidden, http.StatusNotFound}, true: {http.StatusUnauthorized}}[s == key]
		if !slices.ContainsFunc(allowed, func(status int) bool { return isProblem(state.Err, status) }) {
			t.Errorf("%s has ended with %v, want one of %v", s, state.Err, allowed)
		}
		if got := fmt.Sprintf("%s", bodiesOf(state)); strings.Contains(got, `"rank":777`) {
			t.Errorf("%s has a change from after the end of its access: %s", s, got)
		}
	}
	w.settle(manager)
	if state := manager.client.State(); state.Streams != 1 {
		t.Errorf("%s has had %d streams, although its grant has not changed: %v", manager, state.Streams, state.Problems)
	}
	d.stop()
	w.keepsSecrets(d)
}

// expire checks that a stream and the stream of a ticket end with 401 when their JWT expires.
func (w *liveWorld) expire(q taskQuery) {
	const tolerance = 30 * time.Second // for which a token is accepted after its exp
	// On a slow machine, the token may expire before the streams begin.
	for life := 2 * time.Second; life < readyWithin; life *= 2 {
		exp := time.Now().Add(life - tolerance).Unix()
		direct := livetest.Config{URL: w.in.base + q.path(), Once: true}
		direct.Credential = w.provider.Token(map[string]any{"sub": "bob", "org": "acme", "exp": exp})
		ticket, expires, err := livetest.Ticket(w.t.Context(), direct)
		if isProblem(err, http.StatusUnauthorized) {
			continue
		}
		if check(w.t, err); expires.After(time.Unix(exp, 0).Add(tolerance)) {
			w.t.Errorf("the ticket expires at %v, after its token", expires)
		}
		byTicket := livetest.Config{URL: w.in.base + ticket, Once: true}
		first, second := livetest.Follow(w.t, direct), livetest.Follow(w.t, byTicket)
		states := []livetest.State{awaitEnd(w.t, first), awaitEnd(w.t, second), awaitEnd(w.t, livetest.Follow(w.t, byTicket))}
		for _, state := range states {
			if !isProblem(state.Err, http.StatusUnauthorized) {
				w.t.Fatalf("a live query with an expired token has ended with %v", state.Err)
			}
		}
		if states[0].Batches > 0 && states[1].Batches > 0 {
			return
		}
	}
	w.t.Error("no stream has begun before its token expired")
}

// TestFirstRule adds rules to a view that is searched in Elasticsearch. Only the first rule causes a rebuild.
func TestFirstRule(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	users := newTaskUsers(t)
	w := newLiveWorld(t, users, users.install(t, true, map[string][]byte{"task": fmt.Appendf(nil, taskView, "task", taskSinks)}))
	d := w.in.start()
	d.ready()
	const search = "GET /v1/views/task/search"
	check(t, w.in.answersWith(http.StatusNotFound, w.credentials["ada"], search))
	want := w.in.status().generations()
	wantGenerations := func(after string) {
		t.Helper()
		if got := w.in.status().generations(); !maps.Equal(got, want) {
			t.Fatalf("after %s, the generations are %v, want %v", after, got, want)
		}
	}

	w.in.put("task", string(taskViews()["task"]))
	w.in.want(t, 0, "access: indexed for the searches of end users", "apply", "--dry-run")
	w.in.want(t, 0, "+ rules.task", "apply", "--wait")
	want["task.search"]++
	want["task.cache"]++
	wantGenerations("the first rule")
	w.pagesThrough("ada", w.in)
	w.pagesThrough("cy", w.in)

	w.in.put("task", strings.Replace(string(taskViews()["task"]), "rank, note]", "rank]", 1))
	w.in.want(t, 0, "~ rules.task", "apply", "--wait")
	wantGenerations("an edit")
	check(t, w.in.answersWith(http.StatusUnprocessableEntity, w.credentials["ada"], search+"?filter=note:*"))

	d.stop()
	w.in.put("task", string(taskViews()["task"]))
	d = w.in.start()
	d.ready()
	w.in.want(t, 0, "", "apply", "--wait")
	wantGenerations("a restart")
	w.pagesThrough("ada", w.in)

	// The generation from before the rules would score by the documents of all tenants.
	check(t, w.in.answersWith(http.StatusAccepted, w.credentials["operator"], "POST /v1/views/task/rollback?sink=search"))
	devstack.Eventually(t, readyWithin, func() error {
		return errors.Join(w.in.answersWith(http.StatusServiceUnavailable, w.credentials["ada"], search), w.in.answersWith(http.StatusOK, w.credentials["key"], search))
	})
	d.stop()
}

// pagesThrough checks that a caller's search returns the documents of the judge. It asks the nodes in turn for pages.
func (w *liveWorld) pagesThrough(caller string, nodes ...*installation) {
	w.t.Helper()
	const path = "/v1/views/task/search"
	want := w.truth(&subscriber{view: "task", where: "true", caller: caller})
	got, query := documents{}, url.Values{"sort": {"rank"}, "size": {"4"}}
	a := w.answer(nodes[0], caller, path, w.in.position(), query)
	for n := 1; ; n++ {
		var page struct {
			Total     int
			Cursor    string
			Documents []livetest.Document
		}
		if err := json.Unmarshal(a.body, &page); err != nil || a.status != http.StatusOK || page.Total != len(want) {
			w.t.Fatalf("page %d of %s: status %d, want a total of %d: %s", n, caller, a.status, len(want), a.body)
		}
		for _, d := range page.Documents {
			if got[d.ID] != nil {
				w.t.Fatalf("page %d of %s repeats document %s", n, caller, d.ID)
			}
			got[d.ID] = d.Body
		}
		if page.Cursor == "" {
			break
		}
		query.Set("cursor", page.Cursor)
		var err error
		a, err = nodes[n%len(nodes)].withCredential(w.credentials[caller]).ask(http.MethodGet, path, query)
		check(w.t, err)
	}
	check(w.t, sameDocuments(got, want))
}
