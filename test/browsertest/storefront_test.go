package browsertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/pagetest"
)

// TestExamplePage uses the page of examples/storefront with its backend and daemon. Each subtest can run alone.
func TestExamplePage(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	program := findChromium(t)
	site := openStorefront(t)
	browser := startChromium(t, program)
	must(t, browser.call("Network.enable", object{}, nil))
	must(t, browser.call("Page.enable", object{}, nil))
	for _, c := range []struct {
		name string
		task func(*visitor)
	}{
		{"own changes", seeOnlyOwnChanges}, {"hand over", handOver}, {"double click", clickTwice}, {"search", searchOwnOrders}, {"markup", keepMarkupAsText},
		{"expiry", outliveToken}, {"restart", outliveDaemon}, {"batches", applyWholeBatches}, {"guide", runModuleOfGuide},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := &visitor{&user{T: t, browser: browser}, site}
			defer v.leave()
			v.resize(1280, 800)
			v.arrive()
			c.task(v)
		})
	}
}

func seeOnlyOwnChanges(v *visitor) {
	for _, sides := range [][2]customer{{north, harbor}, {harbor, north}} {
		owner, other := sides[0], sides[1]
		v.record(other)
		item := "Clock for " + owner.name
		id := v.place(owner, item)
		for _, status := range []string{"paid", "shipped", "delivered"} {
			v.activate(fmt.Sprint("Advance order ", id))
			v.see(owner.selector("li:first-child .status"), status)
		}
		v.await(`document.activeElement.ariaDisabled === "true"`) // the button has kept the focus
		if ids := v.neverSaw(other, item, "Vase for "+other.name); slices.Contains(ids, fmt.Sprint(id)) {
			v.Errorf("%s has received the id %d: %v", other.name, id, ids)
		}
	}
	v.awaitDatabase()
}

func handOver(v *visitor) {
	id := v.place(north, "Coat stand")
	v.activate(fmt.Sprintf("Hand over order %d to %s", id, harbor.name))
	v.see(harbor.selector(".item"), "Coat stand")
	v.awaitDatabase()
	v.await(`document.activeElement.textContent === ` + asJSON(north.name))

	// The former owner gets no later change of the order.
	v.record(north)
	v.site.db.Exec(fmt.Sprint("UPDATE orders SET item = 'Hat stand' WHERE id = ", id))
	v.see(harbor.selector(".item"), "Hat stand")
	v.neverSaw(north, "Hat stand", "Door mat")
}

// clickTwice sends the second click at once, and after the list has changed.
func clickTwice(v *visitor) {
	older := v.place(north, "Stool")
	v.fill("Item for "+north.name, "Bench")
	v.read(`((button) => { button.click(); button.click(); })(document.querySelector(` + asJSON(north.selector(".place button")) + `))`)
	v.see(north.selector(".item"), "Bench")
	for _, count := range []int{1, 2} {
		v.read(fmt.Sprintf(`document.querySelector(%q).dispatchEvent(new MouseEvent("click", { detail: %d }))`, north.selector(".hand-over"), count))
		v.see(harbor.selector(".item"), "Bench")
	}
	v.place(north, "Shelf")
	if got := query[string](v, "SELECT string_agg(item || customer_id, ' ' ORDER BY id) FROM orders WHERE id >= $1", older); got != "Stool1 Bench2 Shelf1" {
		v.Errorf("the new orders are %q", got)
	}
}

func searchOwnOrders(v *visitor) {
	v.search(north, "lamps")
	v.awaitList(north, "#1 Desk lamp shipped")
	v.search(harbor, "lamp")
	v.awaitList(harbor, "#2 Floor lamp delivered")
	v.search(north, "floor | customer_id:2&filter=customer_id:2")
	v.see(north.selector(".count"), "0 orders")

	// The results of a search follow changes.
	id := v.place(harbor, "Wall lamp")
	v.awaitList(harbor, fmt.Sprintf("#%d Wall lamp placed", id), "#2 Floor lamp delivered")
	v.fill("Search the orders of "+north.name, "")
	v.fill("Search the orders of "+harbor.name, "")
	v.awaitDatabase()
}

func keepMarkupAsText(v *visitor) {
	v.place(north, markup)
	v.place(harbor, strings.Repeat("W", 80))
	v.search(north, markup)
	v.see(north.selector(".item"), markup)
	v.await(`document.getAnimations().length === 0`)
	v.inspect("storefront")
}

func outliveToken(v *visitor) {
	v.call("Page.navigate", object{"url": "about:blank"})
	v.site.SetTokenLifetime(2 * time.Second)
	defer v.site.SetTokenLifetime(time.Hour)
	v.call("Page.navigate", object{"url": v.site.URL})
	v.awaitEvent("problem", `"status":401`)
	v.site.SetTokenLifetime(time.Hour)

	// Only a stream that began after the expiry proves the recovery.
	v.browser.streamed = nil
	v.awaitEvent("start", "")
	v.place(north, "Egg timer")
	v.place(harbor, "Hourglass")
	v.awaitDatabase()
	v.search(north, "timer")
	v.see(north.selector(".count"), "1 order")
	v.allowFailedRequests("status of 401") // on a slow machine, a ticket can expire before its use
}

func outliveDaemon(v *visitor) {
	gone := v.place(north, "Old rug")
	must(v.T, v.site.stopDaemon())
	v.awaitState("Reconnecting")
	v.see(north.selector(".item"), "Old rug")
	v.site.db.Exec(fmt.Sprint("DELETE FROM orders WHERE id = ", gone), "INSERT INTO orders (customer_id, item) VALUES (2, 'New rug')")
	must(v.T, v.site.startDaemon())
	v.awaitState("Live")
	v.awaitDatabase()
	v.place(north, "Rug beater")
	v.allowFailedRequests("net::ERR_", "status of 401", "status of 503")
}

// applyWholeBatches passes events to live.js that a daemon sends only rarely: a batch that is cut off, a resumed
// result, and a final refusal. A second stream is silent.
func applyWholeBatches(v *visitor) {
	got := v.read(`import("/live.js").then(async ({ follow }) => {
		const opened = Promise.withResolvers(), calls = [];
		window.EventSource = class extends EventTarget {
			static CLOSED = 2;
			constructor() { super(); opened.resolve(this); }
			close() { calls.push("close"); }
		};
		follow({ ticket: async () => "", onResult: (all) => calls.push("[" + all + "]"), onState: (state) => state === "live" || calls.push(state) });
		const source = await opened.promise;
		const send = (name, data = {}) => source.dispatchEvent(new MessageEvent(name, { data: JSON.stringify(data) }));
		const put = (id) => send("put", { id, document: id });
		send("start", { ids: ["a", "b"] }); put("a"); put("b"); send("current"); send("current");
		send("remove", { id: "a" }); put("c"); source.onerror();
		send("start", { ids: ["a", "d"] }); put("d"); send("unknown"); send("current");
		send("problem", { status: 403 });
		const setTimer = setTimeout, silence = Promise.withResolvers();
		window.setTimeout = (action, delay) => (delay === 45000 ? silence.resolve(action) : undefined);
		const stop = follow({ ticket: async () => "", onState: (state) => calls.push(state) });
		(await silence.promise)();
		window.setTimeout = setTimer;
		stop();
		return calls.join(" ");
	})`)
	if want := "connecting [a,b] reconnecting [a,d] close [] ended connecting close reconnecting close"; got != want {
		v.Errorf("the calls are %q, want %q", got, want)
	}
}

// runModuleOfGuide runs the JavaScript of the guide for browsers, which the manual's tests only save. It gets the
// daemon and the tokens of the example page.
func runModuleOfGuide(v *visitor) {
	page, err := pagetest.Read("../../docs/guides/browser.md")
	must(v.T, err)
	i := slices.IndexFunc(page.Blocks, func(b pagetest.Block) bool { return b.Title == "public/orders.js" })
	if i < 0 {
		v.Fatal("the guide has no public/orders.js")
	}
	module := strings.NewReplacer("export ", "", `"http://localhost:8080"`, "settings.api", `fetch("/token")`, "login()").Replace(page.Blocks[i].Text)
	found := v.read(`fetch("/settings").then((r) => r.json()).then(async (settings) => {
		const login = async () => new Response((await (await fetch("/customers/1/token", { method: "POST" })).json()).token);
		` + module + `
		follow((orders) => (window.followed = orders.map((order) => order.item)));
		return (await search("desk")).map((order) => order.item).join();
	})`)
	if found != "Desk lamp" {
		v.Errorf("the search finds %q", found)
	}
	v.await(`window.followed?.includes("Desk lamp")`)
	id := v.place(north, "Book end")
	v.await(`followed.includes("Book end")`)
	v.activate(fmt.Sprintf("Hand over order %d ", id))
	v.await(`!followed.includes("Book end")`)
}
