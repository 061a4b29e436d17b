package browsertest

import (
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// user operates the console with the keyboard alone. Scripts only read the page.
type user struct {
	*testing.T
	*deployment
	browser *chromium
}

func (u *user) call(method string, params object) {
	u.Helper()
	must(u.T, u.browser.call(method, params, nil))
}

func (u *user) read(script string) any {
	u.Helper()
	value, err := u.browser.evaluate(script)
	must(u.T, err)
	return value
}

// await waits until a condition holds in the page.
func (u *user) await(condition string) {
	u.Helper()
	devstack.Eventually(u, patience, func() error {
		value, err := u.browser.evaluate("Boolean(" + condition + ") || document.body.innerText")
		if err == nil && value != true {
			err = fmt.Errorf("%s is false; the page shows %.2500q", condition, value)
		}
		if len(u.browser.console) > 0 && strings.Contains(u.browser.console[0], "exceptionDetails") {
			u.Fatal("the page has failed")
		}
		return err
	})
}

// open goes to the address of a screen, and waits until its heading is there and the screen has the focus.
func (u *user) open(address, heading string) {
	u.Helper()
	u.call("Page.navigate", object{"url": u.url + "/ui/#/" + address})
	u.see("h1", heading)
}

// see waits until each text is in an element that matches the selector.
func (u *user) see(selector string, texts ...string) {
	u.Helper()
	for _, text := range texts {
		u.await(fmt.Sprintf("[...document.querySelectorAll(%s)].some((e) => e.textContent.includes(%s))", asJSON(selector), asJSON(text)))
	}
}

// seeCount waits until a link of the menu or a tab has a count, such as "1 problem".
func (u *user) seeCount(link, count string) {
	u.Helper()
	u.await(fmt.Sprintf(`[...document.querySelectorAll("nav a")].find((a) => a.firstChild.data === %s)?.querySelector(".count")?.ariaLabel === %s`,
		asJSON(link), asJSON(count)))
}

// miss fails if the page has a text anywhere, visible or not.
func (u *user) miss(text string) {
	u.Helper()
	if u.read("document.body.outerHTML.includes("+asJSON(text)+")") != false {
		u.Errorf("the page has %q", text)
	}
}

func (u *user) press(key string) { u.pressWith(0, key) }

const shift = 8

func (u *user) pressWith(modifiers int, key string) {
	event := object{"type": "keyDown", "key": key, "modifiers": modifiers}
	event["windowsVirtualKeyCode"] = map[string]int{"Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "Home": 36, "ArrowDown": 40, "/": 191}[key]
	event["text"] = map[string]string{"Enter": "\r", " ": " ", "/": "/"}[key]
	u.call("Input.dispatchKeyEvent", event)
	event["type"] = "keyUp"
	u.call("Input.dispatchKeyEvent", event)
}

// control is a script that finds the first visible control whose name begins with a text. An open dialog hides all
// others, and the screen comes before the menu.
const control = `[document.querySelector("dialog") ?? [document.querySelector("main"), document]].flat()
	.flatMap((part) => [...part.querySelectorAll("a, button, input, select, textarea, summary")])
	.find((e) => e.checkVisibility() && (e.ariaLabel ?? (e.labels?.[0] ?? e).textContent).trim().startsWith(%s))`

// reach presses Tab, or Shift and Tab, until a control has the focus.
func (u *user) reach(name string) {
	u.Helper()
	wanted := fmt.Sprintf(control, asJSON(name))
	for range 300 {
		switch side, found := u.read(wanted + "?.compareDocumentPosition(document.activeElement)").(float64); {
		case !found:
			u.await(wanted)
		case side == 0:
			return
		case int(side)&4 != 0: // the focus follows the control
			u.pressWith(shift, "Tab")
		default:
			u.press("Tab")
		}
	}
	u.Fatalf("the keyboard does not reach %q", name)
}

func (u *user) activate(name string) {
	u.Helper()
	u.reach(name)
	u.press("Enter")
}

// confirm waits for a dialog, closes it with a button, and waits for the end of the action.
func (u *user) confirm(title, button string) {
	u.Helper()
	u.see("dialog h2", title)
	u.activate(button)
	u.await(`!document.querySelector("dialog, .working")`)
}

// fill replaces the text of a field.
func (u *user) fill(name, text string) {
	u.Helper()
	u.reach(name)
	u.call("Input.dispatchKeyEvent", object{"type": "keyDown", "commands": []string{"selectAll"}})
	u.call("Input.insertText", object{"text": text})
}

// choose moves through a list until it shows an option.
func (u *user) choose(name, option string) {
	u.Helper()
	u.reach(name)
	u.press("Home")
	devstack.Eventually(u, patience, func() error {
		if shown := u.read(painted + ".then(() => document.activeElement.selectedOptions[0].text)"); shown != option {
			u.press(u.read(`document.activeElement.selectedOptions[0].nextElementSibling ? "ArrowDown" : "Home"`).(string))
			return fmt.Errorf("%s shows %v, want %s", name, shown, option)
		}
		return nil
	})
}

// expectRefusal removes the browser's message about a request that had to fail.
func (u *user) expectRefusal(status int) {
	refusal := func(message string) bool { return strings.Contains(message, fmt.Sprint("status of ", status)) }
	devstack.Eventually(u, patience, func() error {
		if u.read("0"); !slices.ContainsFunc(u.browser.console, refusal) {
			return fmt.Errorf("no request was answered %d", status)
		}
		return nil
	})
	u.browser.console = slices.DeleteFunc(u.browser.console, refusal)
}

// allowFailedRequests removes the browser's messages about requests that have failed in one of these ways.
func (u *user) allowFailedRequests(ways ...string) {
	u.read("0") // receives the messages so far
	u.browser.console = slices.DeleteFunc(u.browser.console, func(message string) bool {
		return strings.Contains(message, `"source":"network"`) && slices.ContainsFunc(ways, func(way string) bool { return strings.Contains(message, way) })
	})
}

const painted = "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))"

func (u *user) resize(width, height int) {
	u.call("Emulation.setDeviceMetricsOverride", object{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false})
	u.await(fmt.Sprint("innerWidth === ", width))
}

// defects is a script that lists what is wrong with the page.
const defects = painted + `.then(() => axe.run({ resultTypes: ["violations"], preload: false })).then(({ violations }) => [
	...violations.map((v) => v.id + ": " + v.nodes[0].html + " " + v.nodes[0].failureSummary),
	document.documentElement.scrollWidth > document.documentElement.clientWidth && "the page scrolls sideways",
	document.querySelector(".injected") && "text was interpreted as markup",
	document.body.innerText.match(/.*\b(undefined|NaN|Invalid Date|object Object)\b.*/)?.[0],
	...(location.pathname.endsWith("/ui/") ? ` + conventions + ` : []),
].filter(Boolean).join("\n"))`

// conventions is a script that lists where a screen of the console breaks a rule that holds for all of them.
const conventions = `[
	document.querySelector(".terminal") && ![...document.querySelectorAll("main *")].at(-1).closest(".terminal") && "the commands are not last",
	[...document.querySelectorAll("body *:not(.warn, .warn *)")].find((e) => {
		const { color, backgroundColor, borderTopColor, stroke } = getComputedStyle(e);
		return [color, backgroundColor, borderTopColor, stroke].some((value) => {
			const [r, g, b] = (value.match(/[\d.]+/g) ?? []).map((n) => n * (value.startsWith("color(") ? 255 : 1));
			return r - b > 24 && g - b > 0.4 * (r - b) && g < r;
		});
	})?.cloneNode().outerHTML.concat(" is amber, but no warning"),
	document.body.innerText.match(/.*(?<![T\d])\d\d:\d\d:\d\d(?! UTC).*/)?.[0].concat(" has no zone"),
	[...document.querySelectorAll("main .command code")].map((e) => e.textContent).find((command) =>
		!/^(jq .*)?curl (?!.* -X )|^lanternist (status|check|history|events|\w+ (list|show)|verify \w+ --full$|rebuild --list|apply --dry-run)/
			.test(command))?.concat(" may write"),
]`

// inspect checks the page in both sizes and colour schemes.
func (u *user) inspect(name string) {
	u.Helper()
	u.await(`!document.querySelector("[aria-busy]")`)
	u.loadAxe()
	for _, size := range [][2]int{{360, 740}, {1280, 800}} {
		u.resize(size[0], size[1])
		for _, scheme := range []string{"dark", "light"} {
			u.call("Emulation.setEmulatedMedia", object{"features": []object{{"name": "prefers-color-scheme", "value": scheme}}})
			variant := fmt.Sprintf("%s-%d-%s", name, size[0], scheme)
			// The page may update while axe reads it. A real defect is there the second time, too.
			if found := u.read(defects); found != "" && u.read(defects) != "" {
				u.Errorf("%s: %s", variant, found)
			}
			u.screenshot(variant, size[0])
		}
	}
}

func (u *user) loadAxe() {
	if u.read(`"axe" in window`) == true {
		return
	}
	file, err := os.Open("testdata/axe.min.js.gz")
	must(u.T, err)
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	must(u.T, err)
	script, err := io.ReadAll(unpacked)
	must(u.T, err)
	u.read(string(script) + ";0")
}

func (u *user) screenshot(name string, width int) {
	dir := os.Getenv("LANTERNIST_SCREENSHOTS")
	if dir == "" {
		return
	}
	height := u.read("scrollTo(0, 0), Math.min(document.documentElement.scrollHeight, 2000)")
	var shot struct{ Data []byte }
	clip := object{"x": 0, "y": 0, "width": width, "height": height, "scale": 1}
	must(u.T, u.browser.call("Page.captureScreenshot", object{"clip": clip, "captureBeyondViewport": true, "optimizeForSpeed": true}, &shot))
	must(u.T, os.MkdirAll(dir, 0o755))
	must(u.T, os.WriteFile(filepath.Join(dir, name+".png"), shot.Data, 0o644))
}
