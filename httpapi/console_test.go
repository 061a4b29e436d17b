package httpapi

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
)

func TestConsoleFilesAloneNeedNoToken(t *testing.T) {
	w := newWorld(t, func(c *route.Config, _ *Parts) { c.Token, c.Prefix = "s3cret", "/cdc" })
	for _, path := range []string{"/ui/", "/cdc/ui/", "/cdc/ui/app.js", "/ui/settings.json"} {
		w.get(path).want(t, 200)
	}
	for _, path := range []string{
		"/v1/status/stream", "/cdc/v1/tables", "/v1/views/orders/1/sources", "/v1/deadletters/groups", "/ui/../v1/status", "/ui/nothing", "/uix",
	} {
		w.get(path).want(t, 401)
	}
	w.post("/v1/preview", `{"yaml": ""}`).want(t, 401)
	w.do(http.MethodPut, "/v1/definitions/orders").want(t, 401)
}

// readOnlyDesigner panics if anything but Editable is called.
type readOnlyDesigner struct{ Designer }

func (readOnlyDesigner) Editable() bool { return false }

func TestSavingNeedsEditable(t *testing.T) {
	w := newWorld(t, func(_ *route.Config, parts *Parts) { parts.Designer = readOnlyDesigner{} })
	w.send(http.MethodPut, "/v1/definitions/a", `{"yaml": "view: a"}`, "Content-Type", "application/json").want(t, 403)
}

func TestStatusStream(t *testing.T) {
	var events uint64
	w := newWorld(t, func(c *route.Config, parts *Parts) { c.MaxStreams, parts.Events = 1, func() uint64 { return events } })
	feed := w.server.live
	tick := func(journaled uint64) {
		events += journaled
		feed.tick(feed.sampled.Add(2 * time.Second))
	}
	for range samplesKept + 5 {
		tick(10)
	}
	response, err := http.Get(w.http.URL + "/v1/status/stream")
	must(t, err)
	defer response.Body.Close()
	lines := bufio.NewReader(response.Body)
	expect := func(samples int, rate float64) {
		t.Helper()
		line, err := lines.ReadString('\n')
		must(t, err)
		var message struct {
			Status wire.Status
			Rates  []rateSample
		}
		must(t, json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &message))
		if message.Status.Version != "test" || len(message.Rates) != samples || message.Rates[0].Events != rate {
			t.Fatalf("want %d samples of %v events: %s", samples, rate, line)
		}
		lines.Discard(1)
	}
	expect(samplesKept, 5)
	tick(600)
	expect(1, 300)
	w.get("/v1/status/stream").want(t, 503)
	w.server.Drain()
	if rest, err := io.ReadAll(lines); err != nil || len(rest) > 0 {
		t.Errorf("after Drain: %q, %v", rest, err)
	}
}

func TestLetterGroups(t *testing.T) {
	w := newWorld(t, nil)
	for id, reason := range map[string]string{
		"1":  "[1:17] failed to parse field [total] in document with id '1'. Preview of field's value: '12,50'",
		"22": "[1:203] failed to parse field [total] in document with id '22'. Preview of field's value: 'free'",
		"x":  "[1:9] failed to parse field [total] in document with id 'x'. Preview of field's value: ''",
		"3":  "[1:17] failed to parse field [price] in document with id '3'. Preview of field's value: '12,50'",
		"a":  "view orders, document a: expression failed",
		"b":  "view orders, document b: expression failed",
	} {
		must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: "orders.search", View: "orders", DocumentID: id, Offset: 5, Reason: reason}))
	}
	groups := into[letterGroupsBody](t, w.get("/v1/deadletters/groups").want(t, 200)).Groups
	if len(groups) != 3 || groups[0].Letters != 3 || groups[1].Letters != 2 {
		t.Fatalf("groups %+v", groups)
	}
	largest := "/v1/deadletters?group=" + groups[0].Group
	first := into[wire.LettersBody](t, w.get(largest+"&limit=2").want(t, 200))
	second := into[wire.LettersBody](t, w.get(largest+"&limit=2&cursor="+first.Cursor).want(t, 200))
	if len(first.Letters) != 2 || len(second.Letters) != 1 || second.Cursor != "" {
		t.Errorf("pages %+v and %+v", first, second)
	}
	w.do(http.MethodDelete, "/v1/deadletters?group=unknown").want(t, 404)
	w.do(http.MethodDelete, "/v1/deadletters?projector=orders.search&group=").want(t, 422)
	w.do(http.MethodDelete, largest).want(t, 202)
	lettersDone(t, w, discardPath)
	left := into[letterGroupsBody](t, w.get("/v1/deadletters/groups").want(t, 200)).Groups
	if len(left) != 2 || left[0] != groups[1] || left[1] != groups[2] {
		t.Errorf("after the discard of one group: %+v", left)
	}
}

func TestLetterGroupsAreBounded(t *testing.T) {
	var body letterGroupsBody
	for n := 1; n <= 10_000; n++ {
		body.add(&deadletter.Letter{Projector: strconv.Itoa(n)})
		if len(body.Groups) != min(n, 100) || body.Other != max(n-100, 0) {
			t.Fatalf("of %d groups, %d are listed and %d counted", n, len(body.Groups), body.Other)
		}
	}
}

// slowListing takes two seconds for each key of a list.
type slowListing struct{ control.Store }

func (s slowListing) List(ctx context.Context, prefix string, visit func(string, []byte) error) error {
	return s.Store.List(ctx, prefix, func(key string, value []byte) error {
		<-time.After(2 * time.Second)
		return visit(key, value)
	})
}

func TestCountingLetterGroupsEnds(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), quiet)
	must(t, err)
	defer store.Close()
	synctest.Test(t, func(t *testing.T) {
		letters, err := deadletter.Open(t.Context(), slowListing{control.NewDraft(store)})
		must(t, err)
		for n := 1; n <= 4; n++ {
			must(t, letters.Park(t.Context(), deadletter.Letter{Projector: "orders.search", DocumentID: strconv.Itoa(n), Offset: 5}))
			out, err := (&letterRoutes{letters: letters}).listGroups(t.Context(), &LetterFilter{})
			if must(t, err); out.Body.More != (n > 2) || out.Body.Groups[0].Letters != min(n, 2) {
				t.Errorf("%d letters: %+v", n, out.Body)
			}
		}
	})
}
