package reads

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// failed returns a ticket that cannot be composed.
func failed(t ticket, cause error) ticket {
	t.failure = fmt.Errorf("%w: %s", cause, marker)
	return t
}

func wantSame(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s:\n got %s\nwant %s", what, got, want)
	}
}

func TestRulesSelectFields(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	whole := `{"id":"1","tenant":"acme","owner":"ada","status":"open","note":"note 1","secret":"MARKER","revision":3}`
	for caller, want := range map[string]string{
		"reader": whole, "manager": whole, "guest": `{"id":"1","status":"open"}`,
		"member": `{"id":"1","tenant":"acme","status":"open","note":"note 1","revision":3}`,
	} {
		wantSame(t, "by id", string(w.as(caller, "/1").want(t, 200).body), want)
		composed := w.as(caller, "/1?after=0/20&wait_for=mirror").want(t, 200).header(t, readFrom, route.FromMirror)
		wantSame(t, "from the mirror", string(composed.body), want)
		page := into[lookupBody](t, w.as(caller, "?status=open").want(t, 200))
		wantSame(t, "by lookup", string(page.Documents[0].Document), want)
		synced := into[syncAnswer](t, w.syncAs(caller, `{"token":"0/10","ids":["1"]}`).want(t, 200))
		wantSame(t, "by sync", string(synced.Documents[0].Document), want)
	}
}

func TestForbiddenDocumentIsMissing(t *testing.T) {
	others := foreign("3")
	others.Tenant, others.Owner = "acme", "bob"
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1"), foreign("2"), others, foreign("4"),
		failed(foreign("5"), views.ErrEvaluate), failed(foreign("6"), views.ErrTooLarge), failed(adas("7"), views.ErrEvaluate)))
	w.park("4")
	same := func(status int, ask func(id string) reply) {
		t.Helper()
		missing := ask("9").want(t, status)
		for _, id := range []string{"2", "3", "4", "5", "6", "7"} {
			want := strings.NewReplacer(`"9"`, `"`+id+`"`, `"9\"`, `"`+id+`\"`).Replace(missing.observed())
			wantSame(t, missing.Request.URL.String()+" with "+id, ask(id).observed(), want)
		}
	}
	read := func(status int, query string, headers ...string) {
		t.Helper()
		same(status, func(id string) reply { return w.as("member", "/"+id+query, headers...) })
	}
	read(404, "")
	read(404, "", "If-None-Match", "*")
	read(404, "?after=0/10")
	read(404, "?after=0/10&wait_for=mirror")
	read(504, "?after=0/20&wait=0s")
	read(504, "?after=0/20&wait=0s&wait_for=mirror")
	read(504, "?min_row_version=1&wait=0s")
	read(504, "?min_row_version=1&wait=0s&wait_for=mirror")
	same(200, func(id string) reply { return w.syncAs("member", `{"token":"0/10","ids":["1","`+id+`"]}`) })
	same(504, func(id string) reply {
		return w.syncAs("member", `{"token":"0/20","wait":"0s","wait_for":"mirror","ids":["1","`+id+`"]}`)
	})
	w.down.Store(new(query.ErrUnavailable))
	read(503, "?after=0/10")
}

func TestOwnDeadLetterIsMissing(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	w.park("1")
	w.as("member", "/1?after=0/10").want(t, 404)
	w.as("reader", "/1?after=0/10").want(t, 503)
}

func TestForbiddenDocumentWaitsForTheSink(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(foreign("2")))
	w.source.OnRequest = func() { w.Advance(0x20, mirrorOffset) }
	w.as("member", "/2?after=0/20&wait_for=mirror&wait=30s").want(t, 404).header(t, readFrom, route.FromSink)
}

// appearing composes no document until the mirror has moved once.
type appearing struct{ *ruledWorld }

func (a appearing) Compose(ctx context.Context, ids []string) (projectors.Composed, error) {
	if at, _ := a.mirror.Progress(); at.Offset == mirrorOffset {
		return projectors.Composed{Documents: make([]views.Document, len(ids)), Progress: at}, a.mirror.Begin().Commit(mirrorOffset+1, 0x21, true)
	}
	return a.ruledWorld.Compose(ctx, ids)
}

func TestRestrictedRowVersion(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	w.as("member", "/1?min_row_version=3").want(t, 200)
	w.as("member", "/1?min_row_version=4&wait=0s").want(t, 504)
	w.as("guest", "/1?min_row_version=3").want(t, 422) // the field is hidden

	// The mirror answers when the document appears there, although the sink stays behind.
	w.docs.OnGet = func(string) (query.Document, error) { return query.Document{}, query.ErrNotFound }
	must(t, w.server.views.Put(&View{Definition: w.view, Cache: &CacheSink{Documents: w.docs, Projector: appearing{w}}}))
	w.as("member", "/1?min_row_version=3&wait_for=mirror&wait=30s").want(t, 200).header(t, readFrom, route.FromMirror)
}

func TestETagFollowsTheGrant(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	tag := w.as("member", "/1").want(t, 200).Header.Get("ETag")
	w.as("member", "/1", "If-None-Match", tag).want(t, 304)
	w.as("guest", "/1", "If-None-Match", tag).want(t, 200)
	w.as("reader", "/1", "If-None-Match", tag).want(t, 200)
	w.setRules(t, strings.Replace(ticketRules, "note, ", "", 1))
	w.as("member", "/1", "If-None-Match", tag).want(t, 200)
	w.setRules(t, strings.ReplaceAll(ticketRules, "user.id", "user.tenant"))
	w.as("member", "/1", "If-None-Match", tag).want(t, 404)
}

func TestRestrictedAnswersArePrivate(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	for _, r := range []reply{
		w.as("member", "/1").want(t, 200), w.as("member", "/1", "If-None-Match", "*").want(t, 304), w.as("member", "/2").want(t, 404),
		w.as("member", "?status=open").want(t, 200), w.as("member", "/v1/views").want(t, 200), w.syncAs("member", `{"token":"0/10"}`).want(t, 200),
	} {
		r.header(t, "Cache-Control", "private, no-cache", "Vary", "Authorization")
	}
	w.as("reader", "/1").want(t, 200).header(t, "Cache-Control", "")
}

func TestRestrictedFailuresHaveFixedTexts(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	w.Reported.Generation, w.Reported.Error = 0, marker
	for _, c := range []struct {
		cause  error
		status int
		want   string
	}{
		{query.ErrUnavailable, 503, "view tickets cannot be read now"},
		{projectors.ErrForeign, 503, "view tickets cannot be read now"},
		{context.DeadlineExceeded, 504, "view tickets has not answered in time"},
	} {
		w.down.Store(&c.cause)
		for _, path := range []string{"/1", "?status=open"} {
			wantSame(t, c.cause.Error(), w.as("member", path).want(t, c.status).problem(t).Detail, c.want)
		}
	}
	w.down.Store(new(query.ErrUnavailable))
	w.as("member", "/1").header(t, "Retry-After", "5")
	if p := w.as("reader", "/1").problem(t); !strings.Contains(p.Detail, marker) {
		t.Errorf("a key does not get the reason: %s", p.Detail)
	}
	r, err := w.server.views.open(access.NewContext(t.Context(), ticketUsers["member"]), "tickets")
	must(t, err)
	wantSame(t, "an unexpected error", r.conceal(errors.New(marker)).Error(), "view tickets cannot be read")
}

func TestGenerationWithoutTheFieldOfARule(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	older := inMemory(w)
	older.Definition, _ = compileTickets(t, strings.Replace(ticketsYAML, "  owner: {as: keyword}\n", "", 1))
	must(t, w.server.views.Put(older))
	w.as("member", "/1").want(t, 503).header(t, "Retry-After", "5")
	w.as("member", "?status=open").want(t, 503)
	w.as("manager", "/1").want(t, 200) // that rule does not need the field
}

// freeze serves the tickets as a view as of a moment.
func (w *ruledWorld) freeze(name, of string) {
	v := inMemory(w)
	v.Definition, _ = compileTickets(w.t, strings.Replace(ticketsYAML, "view: tickets", "view: "+name, 1))
	v.Cache.Projector = &Frozen{view: &asof.View{Name: name, View: of, Sinks: []string{"cache"}}, sink: "cache"}
	must(w.t, w.server.views.Put(v))
}

func TestReadsWithoutRulesAreRefused(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	w.freeze("january", "tickets")
	w.freeze("february", "orders")
	for _, path := range []string{"/1/history", "/1/diff?from=0/10", "/1/sources", "/1?as_of=0/10", "/v1/views/january/1", "/v1/views/january?status=open"} {
		w.as("manager", path).want(t, 403)
	}
	w.as("manager", "/v1/views/february/1").want(t, 404)

	// The handlers do not rely on the gate.
	ctx, documents := access.NewContext(t.Context(), ticketUsers["manager"]), &documentRoutes{views: w.server.views}
	for i, err := range []error{
		errorOf((&sourceRoutes{views: w.server.views}).getSources(ctx, &sourcesInput{View: "tickets"})),
		errorOf((&storedRoutes{views: w.server.views}).read(ctx, &storedDocumentsInput{View: "tickets"})),
		errorOf(documents.getHistory(ctx, &historyInput{View: "tickets"})),
		errorOf(documents.getDiff(ctx, &diffInput{View: "tickets"})),
		errorOf(documents.getDocument(ctx, &getInput{View: "tickets", AsOf: "0/10"})),
		errorOf(documents.getDocument(access.NewContext(ctx, ticketUsers["reader"]), &getInput{View: "orders"})),
	} {
		wantStatus(t, fmt.Sprint("handler ", i), err, http.StatusForbidden)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func wantStatus(t *testing.T, what string, err error, status int) {
	t.Helper()
	if p, ok := errors.AsType[*route.Problem](err); !ok || p.Status != status {
		t.Errorf("%s: got %v, want status %d", what, err, status)
	}
}

func TestReadWithoutPrincipalIsRefused(t *testing.T) {
	w := newRuledWorld(t, inMemory, nil)
	wantStatus(t, "open", errorOf(w.server.views.open(t.Context(), "tickets")), http.StatusInternalServerError)
	wantStatus(t, "refuseRestricted", w.server.views.refuseRestricted(t.Context(), "search"), http.StatusInternalServerError)
	wantStatus(t, "list", errorOf(w.server.listViews(t.Context(), nil)), http.StatusInternalServerError)
}

func TestViewsOfACaller(t *testing.T) {
	w := newRuledWorld(t, inMemory, nil)
	w.freeze("january", "tickets")
	for caller, want := range map[string]string{
		"admin": "orders searched tickets january", "inspector": "orders searched tickets january", "reader": "tickets", "member": "tickets", "nobody": "",
	} {
		wantSame(t, caller, viewNames(t, w.as(caller, "/v1/views")), want)
	}
	wantSame(t, "the guest's list", strings.TrimSpace(string(w.as("guest", "/v1/views").body)), `{"views":[{"name":"tickets","hash":"`+w.view.Hash()+
		`","root":"","sinks":[],"lookups":[["status"]],"fields":[{"path":"id","type":"text","keyword":true},{"path":"status","type":"text","keyword":true}]}]}`)

	for _, c := range [][3]string{
		{"member", "orders", `there is no view "orders"`}, {"member", "absent", `there is no view "absent"`}, {"nobody", "tickets", `there is no view "tickets"`},
		{"reader", "removed", `there is no view "removed"; there are ["tickets"]`},
	} {
		wantSame(t, c[0], w.as(c[0], "/v1/views/"+c[1]+"/1").want(t, 404).code(t, "view_not_found").problem(t).Detail, c[2])
	}
}

func viewNames(t *testing.T, r reply) string {
	t.Helper()
	var names []string
	for _, entry := range into[viewsBody](t, r.want(t, 200)).Views {
		names = append(names, entry.Name)
	}
	return strings.Join(names, " ")
}

// holdingNode is a node whose other node runs views.
type holdingNode struct {
	Holders
	answer Answer
}

func (n *holdingNode) AskHolders(context.Context, string) []Answer { return []Answer{n.answer} }

func TestViewsOfACallerInACluster(t *testing.T) {
	w := newRuledWorld(t, inMemory, nil)
	node := &holdingNode{answer: Answer{Node: marker, Views: []string{"tickets", marker}, Body: w.as("admin", "/v1/views").body}}
	alone, served := w.as("guest", "/v1/views").observed(), w.server.views.Own("tickets")
	w.server.views.Drop("tickets")
	w.server.views.Drop("orders")
	w.server.views.node, w.server.views.elsewhere = node, func(name string) *View { return map[string]*View{"tickets": served}[name] }
	wantSame(t, "guest", w.as("guest", "/v1/views").observed(), alone)
	wantSame(t, "reader", viewNames(t, w.as("reader", "/v1/views")), "tickets")
	node.answer.Err = errors.New(marker)
	for _, caller := range []string{"guest", "reader"} {
		wantSame(t, caller, w.as(caller, "/v1/views").want(t, 503).problem(t).Detail, "the views cannot be listed now")
	}
}

// checkpointed is the projector of a view that runs on another node.
type checkpointed struct{ *apitest.Projector }

func (checkpointed) Checkpoint() (Position, event.Offset, bool) {
	return Position{Generation: 1, Offset: sinkOffset, LSN: 0x10}, sinkOffset, true
}

func TestRulesOnANodeThatReadsTheSinks(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1"), foreign("2")))
	served := inMemory(w)
	docs := served.Cache.Documents.(*apitest.Documents)
	served.Cache.Projector = checkpointed{w.Projector}
	handler, err := NewReader(*w.server.cfg, func(string) *View { return served }, quiet)
	must(t, err)
	ask := func(ctx context.Context, path string, status int) string {
		t.Helper()
		answer := httptest.NewRecorder()
		handler.ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/views/tickets"+path, nil))
		got := observed(answer.Code, answer.Header(), answer.Body.Bytes())
		if answer.Code != status || strings.Contains(got, marker) {
			t.Errorf("%s: got %s, want %d", path, got, status)
		}
		return got
	}
	member := access.NewContext(t.Context(), ticketUsers["member"])
	ask(member, "/1", 200)
	ask(member, "/2", 404)
	ask(member, "?status=open", 200)
	ask(member, "/search", 404) // the sink in memory has no search
	ask(t.Context(), "/1", 500)

	// Such a node cannot tell whether a document that Redis lacks exists, and leaves the answer to the holder.
	get := docs.OnGet
	docs.OnGet = func(id string) (query.Document, error) {
		if _, ok := w.rows[id]; !ok {
			return query.Document{}, query.ErrUnavailable
		}
		return get(id)
	}
	ask(member, "/1", 200)
	wantSame(t, "a forbidden document", ask(member, "/2", 503), ask(member, "/9", 503))
}

// pagesOf follows the cursors of a lookup, and returns the ids of each page.
func (w *ruledWorld) pagesOf(caller, query string) (pages [][]string) {
	w.t.Helper()
	for cursor := ""; ; {
		page := into[lookupBody](w.t, w.as(caller, query+"&cursor="+cursor).want(w.t, 200))
		ids := []string{}
		for _, d := range page.Documents {
			ids = append(ids, d.ID)
		}
		if pages, cursor = append(pages, ids), page.Cursor; cursor == "" {
			return pages
		}
		if after, err := decodeLookupCursor(cursor); err != nil || slices.Index(ids, after) != len(ids)-1 || len(ids) == 0 {
			w.t.Fatalf("%s: the cursor after %q is %q (%v)", query, ids, after, err)
		}
	}
}

func TestRestrictedLookupFillsPages(t *testing.T) {
	rows := ticketsOf(adas("c"), adas("d"), adas("p"), adas("t"))
	for id := range strings.SplitSeq("abefghijklmnoqrsuvwxyz", "") {
		rows[id] = foreign(id)
	}
	w := newRuledWorld(t, inMemory, rows)
	for limit, want := range map[int]string{1: "[[c] [d] [p] [t]]", 2: "[[c d] [p t]]", 3: "[[c d p] [t]]", 4: "[[c d p t]]", 0: "[[c d p t]]"} {
		wantSame(t, fmt.Sprint("limit ", limit), fmt.Sprint(w.pagesOf("member", fmt.Sprint("?status=open&limit=", limit))), want)
	}
}

func TestRestrictedLookupCountsVisibleBytes(t *testing.T) {
	rows := tickets{}
	for _, id := range []string{"1", "2"} {
		large := adas(id)
		large.Note = strings.Repeat("n", query.PageBytes/2)
		rows[id] = large
	}
	w := newRuledWorld(t, inMemory, rows)
	wantSame(t, "with the note", fmt.Sprint(w.pagesOf("member", "?status=open")), "[[1] [2]]")
	wantSame(t, "without the note", fmt.Sprint(w.pagesOf("guest", "?status=open")), "[[1 2]]")
}

func TestRestrictedLookupSkipsUpToALimit(t *testing.T) {
	rows := ticketsOf(adas("z"))
	for i := range lookupSkippedMax + 1 {
		id := fmt.Sprintf("%05d", i)
		rows[id] = foreign(id)
	}
	w := newRuledWorld(t, inMemory, rows)
	w.as("member", "?status=open").want(t, 422)
	if page := into[lookupBody](t, w.as("member", "?status=open&cursor=MDAwMDA").want(t, 200)); len(page.Documents) != 1 { // after 00000
		t.Errorf("after %d skipped documents: %+v", lookupSkippedMax, page)
	}
	wantSame(t, "the own tenant", fmt.Sprint(w.pagesOf("member", "?status=open&tenant=acme")), "[[z]]")
	wantSame(t, "another tenant", w.as("member", "?status=open&tenant="+marker).observed(), w.as("member", "?status=open&tenant=none").want(t, 200).observed())
}

func TestRestrictedLookupNeedsVisibleFields(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	w.as("manager", "?secret="+marker).want(t, 200)
	w.as("reader", "?batch=b1").want(t, 200)
	w.as("manager", "?batch=b1").want(t, 422) // a column that documents do not have
	w.as("guest", "?tenant=acme&status=open").want(t, 422)
	unknown := w.as("member", "?xxxxxx=a").want(t, 422).observed()
	for _, name := range []string{"secret", "secrat"} {
		wantSame(t, name, w.as("member", "?"+name+"=a").observed(), strings.ReplaceAll(unknown, "xxxxxx", name))
	}
	if strings.Contains(unknown, "secret") || strings.Contains(unknown, "batch") {
		t.Errorf("hidden lookups are listed: %s", unknown)
	}
}

func TestCodesOfRestrictedCallers(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	const late = "/1?after=FF/0&wait=1ms"
	check := func(path string, status int, forKey, forClaims string) {
		t.Helper()
		w.as("reader", path).want(t, status).code(t, forKey)
		w.as("member", path).want(t, status).code(t, forClaims)
	}
	check("/2", 404, "document_not_found", "document_not_found")
	check(late, 504, "token_not_reached", "token_not_reached")
	w.Reported.Paused = []string{marker}
	check(late, 504, "view_paused", "view_paused")
	w.Reported.Paused, w.Reported.Generation = nil, 0
	w.down.Store(new(query.ErrNotReady))
	check("/1", 503, "view_building", "unavailable")
	w.down.Store(new(projectors.ErrForeign))
	check("/1", 503, "view_failed", "unavailable")
	w.down.Store(new(error(&sink.OpenError{})))
	check("/1", 503, "sink_unavailable", "unavailable")
	w.down.Store(new(context.DeadlineExceeded))
	check("/1", 504, "timeout", "timeout")
}
