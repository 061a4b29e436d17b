package browsertest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestLinksOfTheDemo follows every kind of link in the console of the demo. At full size, the demo has run for an hour.
// The demo has no dead letters and no wrong documents, so TestConsole follows their links.
func TestLinksOfTheDemo(t *testing.T) {
	testplan.Subject(t, "tools/browser")
	program := findChromium(t)
	u := &user{T: t, deployment: &deployment{url: demoURL(t)}}
	began := u.awaitTraffic(testplan.Size(20*time.Second, time.Hour))
	u.browser = startChromium(t, program)
	defer u.finish()
	u.resize(1280, 800)

	followed := map[string]int{}
	queue := []string{
		"#/", "#/views/order_summary/43", "#/events?type=order.submitted&from=" + url.QueryEscape(began.Format(time.RFC3339)),
		"#/processes/place_order?status=completed",
	}
	for seen := map[string]bool{}; len(queue) > 0; queue = queue[1:] {
		from := queue[0]
		links := u.follow(from)
		for i, to := range links {
			// The first and the last link of each kind lead to the oldest and the newest objects.
			kind := screenOf(from) + " to " + screenOf(to) + parametersOf(to)
			isLast := !slices.ContainsFunc(links[i+1:], func(later string) bool { return screenOf(later)+parametersOf(later) == screenOf(to)+parametersOf(to) })
			if n := followed[kind]; !seen[to] && (n == 0 || n == 1 && isLast) {
				followed[kind], seen[to], queue = n+1, true, append(queue, to)
			}
		}
	}
	for _, kind := range []string{
		" to views/*", " to processes/*", "views/* to search/*", "views/* to designer/*", "search/* to views/*/*", "search/* to search/*?pick",
		"search/* to search/*?size", "views/*/* to events?key,table", "views/*/* to events?after,to,type", "views/*/* to views/*/*?at",
		"events to events/*?from", "events to events?before", "events/* to events/*?from", "processes/* to processes/*/*",
		"processes/*/* to events/*?from", "schemas to schemas/*", "schemas to views/*",
	} {
		if followed[kind] == 0 {
			t.Errorf("no link of the kind %q was followed", kind)
		}
	}
	t.Logf("followed %d kinds of links: %v", len(followed), followed)
	useThreeSinks(u)
	u.allowFailedRequests("status of 50") // a busy sink may answer late; the screen then repeats the request
}

// useThreeSinks opens a document and rebuilds its view. The job must count each document once.
func useThreeSinks(u *user) {
	u.open("views/category_page/1", "category_page / 1")
	u.see(".badge", "cache: same", "search: same", "postgres: same")
	u.open("views/category_page", "Views")
	u.activate("Rebuild")
	u.confirm("Rebuild category_page?", "Rebuild")
	u.see(".outcome", "The new generation is live")
	counts := u.read(`Promise.all(["jobs", "views/category_page/search?size=0"].map(async (path) => (await fetch("../v1/" + path)).json()))
		.then(([{ jobs }, { total }]) => [jobs.find((job) => job.kind === "rebuild").done, total])`).([]any)
	if counts[0] != counts[1] {
		u.Errorf("the rebuild counts %v documents of %v", counts[0], counts[1])
	}
}

// demoURL starts the demo, unless LANTERNIST_DEMO_URL names one that runs.
func demoURL(t *testing.T) string {
	if running := os.Getenv("LANTERNIST_DEMO_URL"); running != "" {
		return running
	}
	address := harness.Address(t)
	args := testplan.Size([]string{"--customers=200", "--products=100", "--orders=1000", "--rate=30"}, nil)
	demo := harness.Start(t, harness.Command{Args: append([]string{"demo", "--listen", address}, args...)})
	t.Cleanup(func() { must(t, demo.Stop(patience)) })
	if !demo.AwaitLog(3*patience, "Traffic is on") {
		t.Fatal("the demo has not started")
	}
	return "http://" + address
}

// awaitTraffic waits until the journal's events span a time, and a saga has ended. It returns when the first order came.
func (u *user) awaitTraffic(span time.Duration) (began time.Time) {
	read := func(path string, into any) {
		_, body := u.send(u.T, http.MethodGet, path, nil)
		must(u.T, json.Unmarshal([]byte(body), into))
	}
	u.awaitAnswer("/v1/events?type=order.submitted&limit=1", "timestamp")
	var first struct {
		Events []struct{ Timestamp time.Time }
	}
	read("/v1/events?type=order.submitted&limit=1", &first)
	began = first.Events[0].Timestamp
	devstack.Eventually(u, span+patience, func() error {
		var status struct{ Journal struct{ Time time.Time } }
		if read("/v1/status", &status); status.Journal.Time.Sub(began) < span {
			return fmt.Errorf("the journal has the events from %v to %v", began, status.Journal.Time)
		}
		return nil
	})
	u.awaitAnswer("/v1/processes/place_order?status=completed", `"key"`)
	return began
}

// follow opens an address, which must show its object. It returns the addresses of the links that the screen has.
func (u *user) follow(address string) (links []string) {
	u.Helper()
	u.call("Page.navigate", object{"url": u.url + "/ui/" + address})
	u.read(painted)
	u.await(`document.querySelector("h1") && !document.querySelector("[aria-busy], [role=alert]")`)
	heading := u.read(`document.querySelector("h1").textContent`).(string)
	if slices.Contains([]string{"Not found", "Not permitted", "This screen has failed", "Event"}, heading) {
		u.Errorf("%s has the heading %q", address, heading)
	}
	if strings.Contains(address, "&to=") { // the events of a change in a history
		u.see("td a", "")
	}
	// Of the menu, only the start page offers its links.
	for _, link := range u.read(`[...document.querySelectorAll(location.hash === "#/" ? "a" : "main a")].map((a) => a.hash).filter((hash) => hash.startsWith("#/"))`).([]any) {
		links = append(links, link.(string))
	}
	return links
}

// screenOf returns the path of an address, with a star for each name of an object.
func screenOf(address string) string {
	path, _, _ := strings.Cut(strings.TrimPrefix(address, "#/"), "?")
	name, _, _ := strings.Cut(path, "/")
	return name + strings.Repeat("/*", strings.Count(path, "/"))
}

// parametersOf returns the names of the parameters of an address. Of a search or a list, it returns only the one that
// a link has added, or else their combinations would be endless.
func parametersOf(address string) string {
	_, query, _ := strings.Cut(address, "?")
	var names []string
	for pair := range strings.SplitSeq(query, "&") {
		if name, _, _ := strings.Cut(pair, "="); slices.Contains([]string{"size", "facet_size", "before", "cursor"}, name) {
			return "?" + name
		} else if name != "" {
			names = append(names, name)
		}
	}
	if slices.Sort(names); len(names) == 0 {
		return ""
	}
	return "?" + strings.Join(slices.Compact(names), ",")
}
