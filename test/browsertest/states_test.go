package browsertest

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestStates checks what the screens show while they lack the whole, present answer.
func TestStates(t *testing.T) {
	testplan.Subject(t, "tools/console")
	visit(t, "", []screenTask{
		{"loading and failed", loadAndFail}, {"earlier hits", dimEarlierHits}, {"stalled", noticeStall}, {"cut off", sayWhatIsLeftOut},
		{"verification", keepVerification}, {"jobs", nameThePhase}, {"long difference", showDifference}, {"restart", outliveRestart},
	})
}

// reload loads the page again, at the same address.
func (u *user) reload() {
	u.read("window.stale = true")
	u.call("Page.reload", object{})
	u.await(`!window.stale && document.querySelector("main")`)
}

// loadAndFail holds and then refuses the request of each screen. Its content must appear only with the answer.
func loadAndFail(u *user) {
	u.emit(11, "order.submitted", object{"total": 30})
	u.awaitAnswer("/v1/processes/place_order/11", `"state":"ship"`)
	u.open("events?type=order.submitted", "Events")
	u.see("td a", "order.submitted")
	event := u.read(`document.querySelector("td a").hash.slice(2)`).(string)
	for _, s := range []struct{ address, request, content string }{
		{"", "/v1/status", "Projectors"}, {"letters", "/v1/deadletters", "There are no dead letters"}, {"views/articles", "/v1/views", "view: articles"},
		{"views/articles/1", "/sources", "Source rows"}, {"views/articles/1", "/history", "No change was found"},
		{"search/articles", "/search", "12 documents"}, {"events", "/v1/events", "Newest first"}, {event, "/chain", "this event"},
		{"schemas", "/v1/event-types", "Tables"}, {"relays", "/v1/queues", "Leased"}, {"processes/place_order", "/v1/processes", "1 instance"},
		{"processes/place_order/11", "/place_order/11", "Waits for"}, {"designer", "/v1/tables", "Columns and joins"},
		{"designer", "/v1/preview", "none fails"},
	} {
		u.Log(s)
		u.call("Page.navigate", object{"url": u.url + "/ui/#/" + s.address})
		release := u.hold(s.request)
		defer release()
		u.reload()
		u.see("[aria-busy]", "Loading")
		u.miss(s.content)
		release()
		u.see("main", s.content)

		release = u.refuse(s.request)
		u.reload()
		u.see("[role=alert]", "answered 502")
		u.miss(s.content)
		release()
	}
	u.see("main", "none fails") // a failed request is repeated
	u.allowFailedRequests("status of 502")
}

func dimEarlierHits(u *user) {
	u.open("search/showroom?q=sofa", "Search")
	u.see("h2", "4 documents")
	release := u.hold("/search")
	defer release()
	u.fill("Words", "marble")
	u.press("Enter")
	u.see("[aria-busy]", "Loading")
	u.see(".earlier h2", "4 documents")
	u.screenshot("state-loading", 1280)
	release()
	u.see("h2", "1 document")

	u.refuse("/search")
	u.fill("Words", "linen")
	u.press("Enter")
	u.see("[role=alert]", "answered 502")
	u.miss("1 document")
	u.inspect("state-failed")

	// The same request keeps its answer, with the time of that answer.
	u.disturbed.Store(nil)
	u.open("views/articles/1", "articles / 1")
	u.see(".badge", "postgres: same")
	release = u.refuse("/sources")
	u.see("[role=alert]", "answered 502. This is the state of")
	u.see(".outdated", "Source rows")
	u.miss("postgres: same")
	release()
	u.await(`!document.querySelector(".outdated, [role=alert]")`)
	release = u.hold("/sources")
	defer release()
	u.see(".notice", "No newer data has arrived")
	release()
	u.await(`!document.querySelector(".outdated")`)
	u.allowFailedRequests("status of 502")
}

func noticeStall(u *user) {
	u.open("", "Pipeline")
	u.see(".badge", "healthy", "live")
	release := u.hold("/v1/")
	defer release()
	u.see(".notice", "No newer data has arrived. This is the state of", "s ago")
	u.see(".badge", "outdated", "state unknown")
	u.miss("healthy")
	u.miss("last change just now")
	u.inspect("state-outdated")
	u.see(".badge", "offline") // the console gives the connection up
	for _, screen := range []string{"Dead letters", "Views", "Search", "Events", "Schemas", "Relays", "Processes", "Designer"} {
		u.activate(screen)
		u.see(".outdated h1", screen)
		u.see("[role=alert]", "This is the state of")
	}
	release()
	u.open("", "Pipeline")
	u.see(".badge", "healthy", "live")
	u.allowFailedRequests("net::ERR_")
}

func sayWhatIsLeftOut(u *user) {
	u.commit(`INSERT INTO articles (id, title, tags, published) SELECT n, 'More', ARRAY['topic ' || n % 40], '2026-01-01' FROM generate_series(100, 2087) n`)
	defer u.commit(`DELETE FROM articles WHERE id >= 100`)
	u.awaitAnswer("/v1/views/articles/search?size=0", `"total":2000`)
	u.open("search/articles?size=640", "Search")
	u.see(".cut-off", "These are the first 640.")
	u.call("Page.navigate", object{"url": u.url + "/ui/" + u.read(`document.querySelector(".cut-off a").hash`).(string)})
	u.see(".cut-off", "These are the first 1,000. To see others, add a filter")

	u.open("search/articles?size=2", "Search")
	u.see(".cut-off", "Other values occur")
	u.inspect("state-cut-off")
	u.activate("More values")
	u.await(`document.querySelectorAll(".list a").length === 44`)
	u.miss("Other values")

	u.open("search/articles?size=1&group_by=tags,month(published)", "Search")
	u.see(".cut-off", "The chart leaves out 34 lines", "topic 27", "The table has the first 12")
	u.activate("Lines")
	u.tick("topic 27")
	u.see(".legend li", "topic 27")
	u.see(".cut-off", "The chart leaves out 33 lines")

	// The row has changed before all of these events.
	u.open("events?table=public.articles", "Events")
	u.see("tbody tr:first-child", "articles/2087")
	u.activate("Older events")
	u.see("tbody tr:first-child", "articles/2037")
	u.see("tbody tr:last-child", "articles/1988")
	u.open("views/articles/100", "articles / 100")
	u.see(".source", "100")
	u.activate("Events")
	u.see("td", "articles.created", "articles/100")
	u.see("main", "The journal has no older match")
}

// keepVerification verifies a view with a wrong document, and with two that cannot be composed.
func keepVerification(u *user) {
	u.commit(`UPDATE showroom SET price = 0 WHERE id < 3`)
	u.awaitAnswer("/v1/deadletters?projector=ratios.postgres", `"document_id":"2"`)
	u.open("views/ratios", "Views")
	u.activate("Verify")
	u.confirm("Verify ratios?", "Verify")
	u.see(".outcome .bad", "2 cannot be composed")
	u.reload()
	u.see(".verification", "failed", "2 cannot be composed", "division by zero")
	u.activate("Review 2 dead letters")
	u.activate("Show letters")
	u.see("summary", "attempt")
	u.press("Tab")
	u.press("Enter")
	u.activate("Open the document")
	u.see(".badge", "postgres: dead letter")
	u.commit(`UPDATE showroom SET price = 450 WHERE id < 3`)

	u.db.Exec(`DELETE FROM lanternist_views._labels_1 WHERE _id = '7'`)
	u.open("views/labels", "Views")
	u.activate("Verify")
	u.confirm("Verify labels?", "Verify")
	u.reload()
	u.see(".verification", "1 missing", "lanternist verify labels --full --repair")
	u.inspect("verification")
	u.activate("7")
	u.see("h1", "labels / 7")
	u.open("views/labels", "Views")
	u.activate("Repair")
	u.confirm("Repair labels?", "Repair")
	u.see(".verification", "passed", "1 repaired")
}

// nameThePhase draws jobs in phases that end too soon to be watched.
func nameThePhase(u *user) {
	got := u.read(`Promise.all([import("./lib/preact-htm.min.js"), import("./parts/progress.js")]).then(([{ h, render }, { Jobs }]) =>
		[["filling", 10, 48], ["verifying", 48, 48], ["listing", 30, 0], [undefined, 30, 0]].map(([phase, done, total]) => {
			const box = document.createElement("div");
			render(h(Jobs, { jobs: [{ state: "running", unit: "documents", phase, done, total }] }), box);
			return box.querySelector(".job .muted").textContent + (box.querySelector("progress").position < 0 ? "" : " bar");
		}).join("; "))`)
	if want := "filling, 10 of 48 documents bar; verifying; listing; 30 documents"; got != want {
		u.Errorf("the jobs read %q, want %q", got, want)
	}
}

func showDifference(u *user) {
	u.open("views/articles/2", "articles / 2")
	for _, end := range []string{"rye", "spelt"} {
		u.commit(fmt.Sprintf(`UPDATE articles SET body = left(body, 1000) || ' Today: %s' WHERE id = 2`, end))
	}
	u.see(".timeline", `Today: rye" → …`, `Today: spelt"`)
	u.activate("Whole values")
	u.see(".timeline .value", `"The dough rests overnight`)
	u.activate("articles.updated")
	u.see("h2", "Oldest first")
	u.await(`document.querySelectorAll("tbody tr").length === 1`)
	u.activate("articles.updated")
	u.see("h1", "articles.updated")
}

func outliveRestart(u *user) {
	u.open("events?type=articles.updated", "Events")
	u.commit(`UPDATE articles SET title = 'Before' WHERE id = 3`)
	u.see("tbody tr:first-child", "articles/3")
	u.stop()
	u.see(".badge", "offline")
	u.see(".outdated td", "articles/3")
	u.db.Exec(`UPDATE articles SET title = 'Meanwhile' WHERE id = 4`)
	u.start()
	u.see(".badge", "live")
	u.see("tbody tr:first-child", "articles/4")
	u.await(`!document.querySelector(".outdated, [role=alert]")`)
	u.allowFailedRequests("Failed to load resource")
}
