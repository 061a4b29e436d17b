package browsertest

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
)

// cancel makes one order.cancelled for each of a range of orders.
func (u *user) cancel(first, last int) {
	u.commit(fmt.Sprintf(`UPDATE orders SET status = 'paid' WHERE id BETWEEN %[1]d AND %[2]d;
		UPDATE orders SET status = 'cancelled' WHERE id BETWEEN %[1]d AND %[2]d`, first, last))
}

func (u *user) awaitDelivered(events int64) {
	u.Helper()
	devstack.Eventually(u, patience, func() error {
		if got := u.delivered.Load(); got < events {
			return fmt.Errorf("the webhook has %d events, want %d", got, events)
		}
		return nil
	})
}

func findOutage(u *user) {
	u.open("", "Pipeline")
	u.see("td", "order_summary.postgres", "up to date")
	u.miss("Duties") // of a cluster
	u.answer.Store(http.StatusServiceUnavailable)
	u.cancel(100, 100)
	u.see(".problem", "relay.warehouse is retrying since", "503")
	u.see("tbody tr:first-child", "relay.warehouse")
	u.seeCount("Relays", "1 problem")
	if got := u.read(`import("./parts/progress.js").then(({ worstFirst }) =>
		worstFirst([0, 2, 9, 60].map((lag_seconds) => ({ state: "running", lag_seconds }))).map((p) => p.lag_seconds).join())`); got != "60,9,0,2" {
		u.Errorf("projectors are ordered by the lags %s", got)
	}
	if got := u.read(`import("./parts/problems.js").then(({ problemsAt, problemsOf }) => {
		const projectors = ["cache", "search"].map((sink) => ({ projector: "a." + sink, view: "a", sink, state: "retrying", error: "no" }));
		const all = problemsOf({ source: { connected: true }, load: {}, journal: {}, jobs: [], dead_letters: [], projectors,
			sinks: [{ sink: "cache", circuit: { state: "open" } }] }, {});
		return [problemsAt(all).map((p) => p.what), problemsAt(all, "views", "a").length].join();
	})`); got != "Sink cache takes no writes,a.search is retrying,2" {
		u.Errorf("with a sink down, the problems are %s", got)
	}
	u.await(`/peak [1-9]/.test(document.querySelector(".chart.events").ariaLabel)`)
	u.activate("Freeze page")
	u.see("header", "frozen")
	u.answer.Store(http.StatusOK)
	u.inspect("pipeline")
	u.see(".problem", "relay.warehouse")
	before := u.requests.Load()
	u.activate("Unfreeze page")
	u.await(`!document.querySelector(".problem.bad")`)
	if n := u.requests.Load() - before; n != 1 {
		u.Errorf("the screen has made %d requests; TestCostOfPipelineScreen assumes one stream", n)
	}
	u.see("tr:has(a[href='#/relays'])", "relay.warehouserunningup to date") // its row has stopped moving
	u.activate("relay.warehouse")
	u.see("h1", "Relays")
}

func redriveLetters(u *user) {
	u.open("letters", "Dead letters")
	u.see(".empty", "There are no dead letters")
	before := u.delivered.Load()
	u.answer.Store(http.StatusUnprocessableEntity)
	u.cancel(101, 125) // more than one page
	u.see("button", "Redrive 25")
	u.seeCount("Dead letters", "25 dead letters")
	u.seeCount("Relays", "1 problem")
	u.await(`/^\(\d+\) Dead letters/.test(document.title)`)
	u.activate("Try one")
	u.see(".outcome .bad", "0 accepted, 1 refused again")
	u.activate("Show letters")
	u.see("summary", "attempt")
	u.press("Tab")
	u.press("Enter")
	u.see("details pre", markup)
	u.inspect("letters")
	u.activate("Open the event")
	u.see("dd", "public.orders/1")
	u.open("letters", "Dead letters")
	u.activate("Discard 25")
	u.confirm("Discard 25 dead letters?", "Cancel")
	u.answer.Store(http.StatusOK)
	u.activate("Redrive 25")
	u.confirm("Redrive 25 dead letters?", "Redrive")
	u.see("main", "25 accepted, 0 refused again", "There are no dead letters")
	u.awaitDelivered(before + 25)
}

func verifyView(u *user) {
	u.open("views", "Views")
	u.activate("product_page")
	u.see("pre", "view: product_page")
	u.miss("Roll back")
	for _, step := range [][2]string{
		{"Rebuild", "The new generation is live"}, {"Roll back", "The previous generation is live"}, {"Verify", "60 compared, 0 different"},
	} {
		u.activate(step[0])
		u.confirm(step[0]+" product_page?", step[0])
		u.see(".outcome", step[1])
	}
	u.see(".facts", "Documents60", "Dead letters0")
	if got := u.read(`import("./format.js").then((f) => [f.measure(1, "steps"), f.measure(1, "batches"), f.measure(2, "rows")].join())`); got != "1 step,1 batch,2 rows" {
		u.Errorf("the units of jobs read %q", got)
	}
	u.resize(360, 740)
	u.await(`(() => { // lines are wrapped, and each continues to the right of its first word
		const wrapped = [...document.querySelectorAll(".listing span")].flatMap(({ firstChild: text }) => {
			const range = new Range();
			range.setStart(text, text.data.search(/[^ ]/));
			range.setEnd(text, text.length);
			const [first, ...rest] = range.getClientRects();
			return rest.filter((part) => part.top > first.top).map((part) => part.left - first.left);
		});
		return wrapped.length > 0 && wrapped.every((indent) => indent > 0);
	})()`)
	u.inspect("views")
}

func traceDocument(u *user) {
	const id = "9007199254740993" // JavaScript would round it
	u.commit(`INSERT INTO orders (id, customer_id, ship_to, status, total) SELECT ` + id + `, 7, id, 'paid', 25 FROM addresses LIMIT 1;
		INSERT INTO order_items VALUES (` + id + `, 1, 3, 2, 12.5);
		UPDATE addresses SET street = 'Private Lane' WHERE id = (SELECT ship_to FROM orders WHERE id = ` + id + `)`)
	u.open("", "Pipeline")
	u.press("/")
	u.call("Input.insertText", object{"text": "order_summary " + id})
	u.see(".finder a", "Document "+id)
	u.press("Enter")
	u.see(".value", id)
	u.commit(`UPDATE customers SET name = '` + markup + `' WHERE id = 7`)
	u.see(".timeline", "customers.updated", "customer.name", markup)
	u.see(".badge", "postgres: same")
	u.commit(`UPDATE orders SET status = 'shipped' WHERE id = ` + id)
	u.see(".timeline", `"paid" → "shipped"`)
	u.activate("name")
	u.see(".source.marked", "customers 7", markup)
	u.await(`document.querySelectorAll(".source.marked").length === 1`)
	u.inspect("document")
	u.miss("Private Lane")
	u.activate("Show personal data")
	u.see(".value", "Private Lane")
	u.resize(360, 740)
	u.activate("Source rows")
	u.activate("order_items")
	u.see(".tree .marked", "qty", "item_count")
	u.activate("History")
	u.reach("Show this version")
	u.press("Tab") // the event of the change before
	u.press("Tab")
	u.press("Enter")
	u.see(".panes > :first-child", "Document as it was", `"paid"`)
}

func searchOrders(u *user) {
	u.commit(`UPDATE orders SET status = 'paid', note = 'fragile' WHERE id BETWEEN 50 AND 57;
		UPDATE orders SET status = '` + markup + `' WHERE id = 57`)
	u.open("search/order_summary", "Search")
	u.fill("Words", "fragile")
	u.fill("Sort", "-total")
	u.press("Enter")
	u.await(`document.querySelectorAll("tbody tr:not(.below)").length === 8`)
	u.see("td", markup)
	u.see("mark", "fragile")
	u.activate("Columns")
	u.tick("items.qty")
	u.see("th", "items.qty")
	u.activate("Columns")
	u.activate("Facets")
	u.tick("item_count")
	u.see("h2", "item_count")
	u.inspect("search")
	u.activate(markup) // a facet
	u.see("h2", "1 document")
	u.see("th", "items.qty") // the choice is kept
	u.commit(`UPDATE orders SET note = 'fragile ` + markup + ` &amp; <em>' WHERE id = 57`)
	u.fill("Words", "fragile injected")
	u.press("Enter")
	u.see("td:has(mark)", "fragile "+markup+" &amp; <em>")
	u.await(`!document.querySelector(".injected, td em")`)
	u.activate("57")
	u.see("h1", "order_summary / 57")
}

func followEvents(u *user) {
	u.open("events", "Events")
	u.fill("Content", "request-7")
	u.press("Enter")
	u.see(".empty", "Waiting for an event")
	u.commit(`SELECT lanternist.context('{"correlation_id": "request-7"}');
		UPDATE orders SET status = 'draft' WHERE id = 60;
		UPDATE orders SET status = 'placed', note = '` + markup + `' WHERE id = 60`)
	u.see("td", "order.placed")
	placed := u.read(`decodeURIComponent(document.querySelector("td a").hash.split(/[/?]/)[2])`)
	u.commit(fmt.Sprintf(`SELECT lanternist.context('{"correlation_id": "request-7", "causation_id": "%s"}');
		INSERT INTO payments (order_id, method, amount, settled) VALUES (60, 'card', 10, true)`, placed))
	u.see("td", "payment.received")
	u.inspect("events")
	u.activate("order.placed")
	u.see(".timeline", "this event", "orders.updated", "effect", "caused by order.placed")
	u.activate("Show personal data")
	u.see(".value", markup)
	u.inspect("chain")
	quiet := u.read(`Promise.all([import("./lib/preact-htm.min.js"), import("./parts/timeline.js")]).then(([{ h, render }, { Timeline }]) => {
		const list = document.createElement("div");
		render(h(Timeline, { entries: [0, 300e3, 0], keyOf: String, timeOf: Number }, () => ""), list);
		return list.textContent.match(/· [^\d]*\d+ min \D*/g).join("");
	})`)
	if want := "· 5 min later· 5 min earlier"; quiet != want {
		u.Errorf("quiet times read %q, want %q", quiet, want)
	}
}

// startAtTime pages through the events that follow a time. The browser's zone is that of India.
func startAtTime(u *user) {
	u.commit(`UPDATE orders SET note = 'before' WHERE id = 139`)
	from := time.Now().In(time.FixedZone("", 330*60)).Format("2006-01-02 15:04:05.000000")
	u.commit(`DO $$ BEGIN FOR n IN 140..191 LOOP UPDATE orders SET note = 'after' WHERE id = n; END LOOP; END $$`)
	u.open("events", "Events")
	u.fill("Type", "OrderPlaced") // an application may name a type with one word
	u.press("Enter")
	u.await(`location.hash === "#/events?type=OrderPlaced"`)
	u.see("code", "--type OrderPlaced")
	u.fill("Type", "orders")
	u.fill("Table", "orders")
	u.fill("From time", from)
	u.press("Enter")
	u.see("code", "--from "+strings.Replace(from, " ", "T", 1)+"+05:30")
	u.see("h2", "Oldest first")
	u.see("tbody tr:first-child", "orders/140", "UTC+05:30")
	u.see("tbody tr:last-child", "orders/189")
	u.activate("Next page")
	u.see("tbody tr:first-child", "orders/190")
	u.see("tbody tr:last-child", "orders/191")
	for typed, want := range map[string]string{
		"3:15": "T03:15:00+05:30", "03:15:07 UTC": "T03:15:07Z", "2026-01-31": "2026-01-31T00:00:00+05:30",
		"2026-01-31 03:15:07 UTC-05:00": "2026-01-31T03:15:07-05:00", "0/16B3748": "0/16B3748",
		"2026-01-31 03:15:07+00": "2026-01-31T03:15:07+00:00",
	} {
		if got := u.read(`import("./format.js").then((f) => f.moment(` + asJSON(typed) + `))`).(string); !strings.HasSuffix(got, want) {
			u.Errorf("%q is sent as %q, want %q", typed, got, want)
		}
	}
	u.fill("From time", "last night")
	u.press("Enter")
	u.see("[role=alert]", "a time such as")
	u.see("main", "also takes 03:15")
	u.expectRefusal(http.StatusUnprocessableEntity)
}

func compareSchemas(u *user) {
	u.commit(`ALTER TABLE payments ADD COLUMN "` + markup + `" text`)
	u.commit(`UPDATE payments SET method = 'cash' WHERE id = 1`)
	u.open("schemas", "Schemas")
	u.activate("public.payments")
	u.see("td", markup, "added", "order_summary.postgres")
	u.activate("order.placed")
	u.see("td", "billing", "order.placed v2")
	u.choose("Compare", "Version 1")
	u.see("th", "Version 1", "Version 3")
	u.see("td", "total.currency", "removed")
	u.inspect("schemas")
}

// resumeView follows a problem from the start page to the button that solves it.
func resumeView(u *user) {
	u.commit(`ALTER TABLE shipments RENAME shipped_at TO swapped; ALTER TABLE shipments RENAME delivered_at TO shipped_at;
		ALTER TABLE shipments RENAME swapped TO delivered_at`)
	u.commit(`UPDATE shipments SET carrier = 'post'`)
	u.open("", "Pipeline")
	u.see(".problem", "shipment_tracking.postgres is paused", "shipped_at")
	u.activate("Review the table")
	u.see("h2", "public.shipments")
	for _, screen := range []string{"Pipeline", "Views", "Schemas"} {
		u.seeCount(screen, "1 problem")
	}
	u.see("pre", "shipped_at")
	u.see(".problem code", "lanternist schemas ack public.shipments")
	u.miss("`")
	u.see("button.primary", "Resume the paused views")
	u.activate("Resume the paused views")
	u.confirm("Resume the paused views?", "Resume")
	u.see(".outcome", "shipment_tracking.postgres")
	u.await(`!document.querySelector(".problem, .count") && document.title.startsWith("Schemas")`)
}

// dropColumn pauses a view in a way that only an edit of its file ends.
func dropColumn(u *user) {
	u.commit(`ALTER TABLE articles DROP COLUMN slug`)
	u.commit(`UPDATE articles SET title = 'New' WHERE id = 1`)
	u.open("views/labels", "Views")
	u.seeCount("articles", "1 problem")
	u.open("views/articles/1", "articles / 1")
	u.see(".badge", "postgres: paused")
	u.see(".empty", "while the view is paused")
	u.miss("--as-of")
	u.screenshot("document-paused", 1280)
	u.activate("Review the table")
	u.see("td", "articles.postgres")
	u.see(".problem code", "lanternist apply")
	u.await(`!document.querySelector("main button.primary")`)
	u.screenshot("schemas-paused", 1280)
	u.expectRefusal(http.StatusGone)
}

func sendAgain(u *user) {
	before, began := u.delivered.Load(), time.Now()
	u.cancel(130, 131)
	u.awaitDelivered(before + 2)
	u.open("relays", "Relays")
	u.see(".card", "relay.warehouse", "to.webhook", "up to date", "Typesorder.cancelled v1", "Type received")
	u.see(".card", "queue.mail", "Waiting", "Leased")
	u.await(`!document.body.innerText.includes("No event has matched")`) // those of the queue wait
	u.inspect("relays")
	u.activate("Send again")
	u.see("dialog", "lanternist replay relay.warehouse --from 2") // the year of the field's time
	u.fill("From", began.In(time.FixedZone("", 330*60)).Format("2006-01-02 15:04"))
	u.see("dialog", ":00+05:30")
	u.inspect("dialog")
	u.confirm("again?", "Send")
	u.see(".outcome", "Replayed")
	u.awaitDelivered(before + 4)
}
