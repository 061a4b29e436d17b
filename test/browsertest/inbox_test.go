package browsertest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// listsPage follows six different queries, and shows the ids of each result. The fragment of its URL has further
// options of the client.
const listsPage = `<!doctype html><link rel="icon" href="data:,"><body><script type="module">
import {Lanternist} from "./client/index.js";
const options = JSON.parse(decodeURIComponent(location.hash.slice(1)));
window.tasks = new Lanternist({url: "http://127.0.0.1:8080", token: await (await fetch("/token")).text(), ...options}).view("tasks");
for (const query of [
	{id: 6}, {filter: {}}, {filter: {owner: "designer"}},
	{sort: ["-created"], limit: 2}, {sort: ["title"], limit: 3}, {filter: {status: "open"}, sort: ["-id"], limit: 50},
]) {
	const item = document.body.appendChild(document.createElement("li"));
	tasks.live(query, (entries) => (item.textContent = "[" + entries.map((entry) => entry.id) + "]"));
}
</script>`

// addTask changes each list of listsPage from listsBefore to listsAfter.
const (
	addTask     = "INSERT INTO tasks VALUES (6, 2, 'designer', 'Ask for offers', 'open', '2026-01-10')"
	listsBefore = "[]; [1,2,4]; [2]; [4,2]; [1,4,2]; [4,2,1]"
	listsAfter  = "[6]; [1,2,4,6]; [2,6]; [6,4]; [6,1,4]; [6,4,2,1]"

	removeMember = "DELETE FROM members WHERE org_id = 1 AND user_id = 'designer'"
	addMember    = "INSERT INTO members VALUES (1, 'designer', 'member') ON CONFLICT DO NOTHING"
)

// TestTeamInbox uses the TypeScript client with the application of the guide for a team inbox. The daemon has its
// default limits and no TLS, so Chromium uses HTTP/1.1, with six connections for all tabs. Each subtest can run alone.
func TestTeamInbox(t *testing.T) {
	testplan.Subject(t, "tools/browser")
	program := findChromium(t)
	d, site := openInbox(t)
	browser := startChromium(t, program)
	for _, c := range []struct {
		name string
		task func(*member)
	}{{"four tabs", useFourTabs}, {"guide", loseMembership}, {"hidden tab", hideTab}} {
		t.Run(c.name, func(t *testing.T) {
			m := &member{user: &user{T: t, deployment: d, browser: browser}, site: site}
			defer m.closeTabs()
			d.db.Exec("DELETE FROM tasks WHERE id = 6", addMember)
			c.task(m)
		})
	}
}

func useFourTabs(m *member) {
	for range 4 {
		m.openTab("/lists.html#{}")
	}
	inEachTab := func(lists, reads string) {
		for _, m.browser.session = range m.tabs {
			m.awaitItems(lists)
			m.await(`document.visibilityState === "visible"`)
			got := m.read(`Promise.all([tasks.get(2), tasks.search({})]).then(([task, found]) => JSON.stringify([task?.id, found.total]))`)
			if got != reads {
				m.Errorf("a read by id and a search return %v, want %s", got, reads)
			}
		}
		m.awaitQueries(24)
	}
	inEachTab(listsBefore, "[2,3]")
	m.db.Exec(addTask)
	inEachTab(listsAfter, "[2,4]")
	m.db.Exec(removeMember)
	inEachTab("[]; []; []; []; []; []", "[null,0]")
}

func loseMembership(m *member) {
	const tasks = "Draw the logo; Send the receipts; Choose a font"
	m.openTab("/")
	m.awaitItems(tasks)
	m.db.Exec(addTask, "UPDATE tasks SET title = '"+markup+"' WHERE id = 6")
	m.awaitItems(markup + "; " + tasks)
	m.db.Exec(removeMember)
	m.awaitItems("")
	m.see("#state", "Live")
	m.db.Exec(addMember)
	m.awaitItems(markup + "; " + tasks)
}

func hideTab(m *member) {
	m.openTab(`/lists.html#{"hiddenMs":100}`)
	m.awaitItems(listsBefore)
	m.awaitQueries(6)
	m.call("Emulation.setFocusEmulationEnabled", object{"enabled": false})
	m.openTab("/")
	m.see("#state", "Live")
	m.awaitQueries(1)
	m.db.Exec(addTask)
	m.see("li", "Ask for offers")

	m.browser.session = m.tabs[0]
	m.await(`document.visibilityState === "hidden"`)
	m.awaitItems(listsBefore)
	m.call("Page.bringToFront", object{})
	m.awaitItems(listsAfter)
	m.awaitQueries(7)
}

// member is a user of the inbox.
type member struct {
	*user
	site string
	tabs []string // sessions
}

func (m *member) openTab(path string) {
	m.tabs = append(m.tabs, m.browser.openTab(m.T))
	m.call("Page.navigate", object{"url": m.site + path})
}

// closeTabs also fails the test if the browser's console has an unexpected message. Chromium logs the 404 of a forbidden
// task, and a 429 when the test exceeds a user's rate.
func (m *member) closeTabs() {
	for _, m.browser.session = range m.tabs {
		m.browser.closeTab(m.T)
	}
	for _, message := range m.browser.console {
		if !strings.Contains(message, "status of 404") && !strings.Contains(message, "status of 429") {
			m.Errorf("the browser's console has %.900s", message)
		}
	}
	m.browser.console = nil
	m.awaitQueries(0)
}

// awaitItems waits until the tab lists exactly these items, which are separated by semicolons.
func (m *member) awaitItems(items string) {
	m.Helper()
	m.await(`[...document.querySelectorAll("li")].map((item) => item.textContent).join("; ") === ` + asJSON(items))
}

// awaitQueries waits until the daemon has a number of open live queries.
func (m *member) awaitQueries(count int) {
	m.Helper()
	m.awaitAnswer("/metrics", fmt.Sprintf("\nlanternist_live_subscriptions %d\n", count))
}
