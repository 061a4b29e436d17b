package browsertest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestConsole does the main task of each screen. Each subtest can run alone.
func TestConsole(t *testing.T) {
	testplan.Subject(t, "tools/console")
	visit(t, "", []screenTask{
		{"checks", findDefects}, {"token", requireToken}, {"scopes", hideScreens}, {"letters", redriveLetters}, {"views", verifyView}, {"document", traceDocument},
		{"search", searchOrders}, {"search by text", searchShowroom}, {"search in long texts", searchArticles}, {"search groups", searchGroups},
		{"events", followEvents}, {"events from a time", startAtTime}, {"schemas", compareSchemas}, {"relays", sendAgain},
		{"processes", resumeInstance}, {"stuck instances", endStuckInstances}, {"designer", designView}, {"designer API", refuseDefinitions},
		{"designer YAML", mixYAMLAndPickers}, {"designer groups", keepShortFieldsAndGroups}, {"designer draft", keepDraft},
		{"pipeline", findOutage},
	})
}

// TestConsoleWithPausedViews uses schema_change: evolve, with which a renamed or dropped column pauses a view.
func TestConsoleWithPausedViews(t *testing.T) {
	testplan.Subject(t, "tools/console")
	visit(t, "schema_change: evolve, ", []screenTask{{"paused view", resumeView}, {"dropped column", dropColumn}})
}

type screenTask struct {
	name string
	task func(*user)
}

// visit runs each task as a subtest, on one deployment. source has further keys of that section.
func visit(t *testing.T, source string, screens []screenTask) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	program := findChromium(t)
	d := deployWith(t, shop.Size{Customers: 80, Products: 60, Orders: 200}, source, furnitureTable+";"+articlesTable,
		map[string]string{"showroom": showroomView, "articles": articlesView, "labels": labelsView, "ratios": ratiosView})
	browser := startChromium(t, program)
	must(t, browser.call("Emulation.setTimezoneOverride", object{"timezoneId": "Asia/Kolkata"}, nil))
	for _, screen := range screens {
		t.Run(screen.name, func(t *testing.T) {
			u := &user{t, d, browser}
			defer u.finish()
			u.resize(1280, 800)
			u.signIn()
			screen.task(u)
		})
	}
}

// signIn loads the console and enters the token, unless the menu is there.
func (u *user) signIn() {
	if u.read(`document.querySelector("nav") !== null`) == true {
		return
	}
	u.call("Page.navigate", object{"url": u.url + "/ui"})
	u.see("h1", "Sign in")
	u.await(`document.activeElement.name === "secret"`)
	u.fill("Token", token)
	u.press("Enter")
	u.see("h1", "Pipeline")
}

// finish fails the test if the browser's console has a message.
func (u *user) finish() {
	u.press("Escape")
	u.answer.Store(http.StatusOK)
	u.disturbed.Store(nil)
	u.read(`location.origin !== "null" && Object.keys(sessionStorage).filter((key) => key.includes("draft")).forEach((key) => sessionStorage.removeItem(key))`)
	for _, message := range u.browser.console {
		u.Errorf("the browser's console has %.900s", message)
	}
	u.browser.console = nil
}

// findDefects spoils a page, to show that the checks of all other subtests can fail.
func findDefects(u *user) {
	u.open("nowhere", "Not found")
	u.loadAxe()
	u.read(`window.spoiled = document.querySelector("main").appendChild(document.createElement("p"));
		Object.assign(spoiled, { className: "injected", textContent: "NaN documents at 03:00:00" });
		Object.assign(spoiled.style, { width: "200vw", color: "light-dark(#ddd, #333)", stroke: "orange" });
		spoiled.appendChild(Object.assign(document.createElement("span"), { className: "command" }))
			.appendChild(document.createElement("code")).append("lanternist verify orders --full --repair");
		console.warn("spoiled")`)
	found := u.read(defects).(string) + strings.Join(u.browser.console, "")
	u.read("spoiled.remove()")
	u.browser.console = nil
	for _, want := range []string{"color-contrast", "sideways", "markup", "NaN", "spoiled", "amber", "no zone", "may write"} {
		if !strings.Contains(found, want) {
			u.Errorf("%q is not reported: %s", want, found)
		}
	}
}

func requireToken(u *user) {
	u.open("", "Pipeline")
	u.see("td", "order_summary")
	u.miss(token)
	u.activate("Sign out")
	u.see("h1", "Sign in")
	u.await(`document.activeElement.name === "secret"`)
	u.open("views/order_summary/43", "Sign in")
	u.fill("Token", "wrong")
	u.press("Enter")
	u.see("[role=alert]", "does not accept")
	u.expectRefusal(http.StatusUnauthorized)
	u.miss("order_summary")
	u.inspect("signin")
	u.fill("Token", token)
	u.press("Enter")
	u.see("h1", "order_summary / 43")
}

// hideScreens signs in with the keys of testdata/shop. Each is its name and "-key".
func hideScreens(u *user) {
	signInWith := func(secret, heading string) {
		u.call("Page.navigate", object{"url": u.url + "/ui/#/"})
		u.activate("Sign out")
		u.see("h1", "Sign in")
		u.fill("Token", secret)
		u.press("Enter")
		u.see("h1", heading)
	}
	wantMenu := func(want string) {
		if got := u.read(`[...document.querySelectorAll(".menu a")].map((a) => a.firstChild.data).join()`); got != want {
			u.Errorf("the menu has %q, want %q", got, want)
		}
	}
	signInWith("metrics-key", "Pipeline")
	wantMenu("Pipeline")
	u.open("letters", "Not permitted")
	signInWith("worker-key", "Not permitted")
	wantMenu("")
	signInWith("operator-key", "Views")
	u.activate("labels")
	u.see("pre", "view: labels")
	u.miss("Roll back")
	u.activate("Rebuild")
	u.confirm("Rebuild labels?", "Rebuild")
	u.see("button", "Roll back")
	signInWith("reader-key", "Views")
	wantMenu("Views,Search")
	u.miss("Rebuild")
	u.open("views/order_summary/43", "order_summary / 43")
	u.see(".tree", "status")
	u.open("search", "Search")
	u.see("td a", "")
	signInWith(token, "Pipeline")
}
