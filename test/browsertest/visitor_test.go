package browsertest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/cmd/lanternist/demo"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// storefront is the backend and the daemon of the example page.
type storefront struct {
	*demo.PageServer
	t          *testing.T // of the whole test
	db         *devstack.Database
	stopDaemon func() error
}

func openStorefront(t *testing.T) *storefront {
	s := &storefront{t: t, db: devstack.Postgres(t)}
	var err error
	s.PageServer, err = demo.StartPage(t.Context(), demo.PageOptions{Database: s.db.URL(), Dir: t.TempDir(), API: harness.Address(t)})
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	must(t, s.startDaemon())
	t.Cleanup(func() { must(t, s.stopDaemon()) })
	return s
}

// startDaemon returns when the view is built.
func (s *storefront) startDaemon() error {
	ctx, cancel := context.WithCancel(context.Background())
	log := slog.New(slog.NewTextHandler(s.t.Output(), &slog.HandlerOptions{Level: slog.LevelError}))
	ready, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		ended <- s.RunDaemon(ctx, func(config.Log) *slog.Logger { return log }, func() { close(ready) })
	}()
	s.stopDaemon = sync.OnceValue(func() error {
		cancel()
		return <-ended
	})
	select {
	case <-ready:
		return nil
	case err := <-ended:
		ended <- err
		return fmt.Errorf("the daemon has ended: %w", err)
	}
}

// customer is one side of the page.
type customer struct {
	id   int
	name string
}

var north, harbor = customer{1, "North Cafe"}, customer{2, "Harbor Inn"}

func (c customer) selector(part string) string { return fmt.Sprintf("#customer-%d %s", c.id, part) }

// visitor is a user of the example page.
type visitor struct {
	*user
	site *storefront
}

// arrive loads the page, and waits until both sides show what the database has.
func (v *visitor) arrive() {
	v.call("Page.navigate", object{"url": v.site.URL})
	v.awaitState("Live")
	v.awaitDatabase()
}

// leave closes the page. It fails the test if the browser's console has a message.
func (v *visitor) leave() {
	v.call("Page.navigate", object{"url": "about:blank"})
	v.await(`location.href === "about:blank"`)
	for _, message := range v.browser.console {
		v.Errorf("the browser's console has %.900s", message)
	}
	v.browser.console, v.browser.streamed = nil, nil
}

func (v *visitor) awaitState(state string) {
	v.Helper()
	v.see(north.selector(".state"), state)
	v.see(harbor.selector(".state"), state)
}

// awaitList waits until a side lists exactly these orders, each as "#id item status".
func (v *visitor) awaitList(c customer, orders ...string) {
	v.Helper()
	v.await(fmt.Sprintf(`[...document.querySelectorAll(%s)]
		.map((row) => [...row.querySelectorAll(".id, .item, .status")].map((e) => e.textContent).join(" ")).join("\n") === %s`,
		asJSON(c.selector("li")), asJSON(strings.Join(orders, "\n"))))
}

// query returns the only value of a statement.
func query[T any](v *visitor, sql string, args ...any) (value T) {
	v.Helper()
	conn := v.site.db.Conn(v.Context())
	defer conn.Close(v.Context())
	must(v.T, conn.QueryRow(v.Context(), sql, args...).Scan(&value))
	return value
}

// awaitDatabase waits until each side lists the orders that SQL returns for its customer.
func (v *visitor) awaitDatabase() {
	v.Helper()
	for _, c := range []customer{north, harbor} {
		v.awaitList(c, query[[]string](v, "SELECT array_agg(format('#%s %s %s', id, item, status) ORDER BY id DESC) FROM orders WHERE customer_id = $1", c.id)...)
	}
}

// place places an order, waits until its side shows it, and returns its id. The item must be unique.
func (v *visitor) place(c customer, item string) int {
	v.Helper()
	v.fill("Item for "+c.name, item)
	v.press("Enter")
	v.see(c.selector(".item"), item)
	v.await(`document.activeElement.value === ""`)
	return query[int](v, "SELECT id FROM orders WHERE item = $1", item)
}

func (v *visitor) search(c customer, words string) {
	v.Helper()
	v.fill("Search the orders of "+c.name, words)
	v.press("Enter")
	v.see(c.selector(".count"), "“"+words+"”")
}

// record makes the page keep every text that one side shows from now on, however briefly.
func (v *visitor) record(c customer) {
	v.read(fmt.Sprintf(`window.shown = "";
		window.recorder?.disconnect();
		window.recorder = new MutationObserver((changes) => {
			for (const change of changes) for (const node of [change.target, ...change.addedNodes, ...change.removedNodes]) shown += node.textContent;
		});
		recorder.observe(document.querySelector(%s), { subtree: true, childList: true, characterData: true })`, asJSON(c.selector(""))))
}

// awaitEvent returns the first event with a name and a text that the browser has received.
func (v *visitor) awaitEvent(name, text string) (found streamEvent) {
	v.Helper()
	devstack.Eventually(v, patience, func() error {
		v.read("0")
		i := slices.IndexFunc(v.browser.streamed, func(e streamEvent) bool { return e.EventName == name && strings.Contains(e.Data, text) })
		if i < 0 {
			return fmt.Errorf("no %s with %q in %v", name, text, v.browser.streamed)
		}
		found = v.browser.streamed[i]
		return nil
	})
	return found
}

// neverSaw proves that a recorded side has not received or shown a text. It places a later order there: changes arrive
// in commit order, so every earlier one would have arrived by then. It returns the ids in the events of that side.
func (v *visitor) neverSaw(c customer, text, later string) (ids []string) {
	v.Helper()
	v.place(c, later)
	if shown := v.read("shown").(string); strings.Contains(shown, text) || !strings.Contains(shown, later) {
		v.Errorf("%s has shown %q; want %q and not %q", c.name, shown, later, text)
	}
	stream := v.awaitEvent("put", later).RequestID
	for _, e := range v.browser.streamed {
		if e.RequestID != stream {
			continue
		}
		var data struct {
			ID       string
			IDs      []string
			Document object
		}
		must(v.T, json.Unmarshal([]byte(e.Data), &data))
		foreign := e.EventName == "put" && data.Document["customer_id"] != float64(c.id)
		if foreign || strings.Contains(e.Data, text) || strings.Contains(e.Data, "margin") {
			v.Errorf("%s has received %s %s", c.name, e.EventName, e.Data)
		}
		ids = append(append(ids, data.ID), data.IDs...)
	}
	return ids
}
