package reads

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// After a change of access, a stream sends none of the later changes.
func TestLiveEndsWithItsAccess(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		caller, rules string
		edit          func(ticketCallers)
		want          string
	}{
		"key removed":   {"member", ticketRules, func(c ticketCallers) { delete(c, "member") }, "problem 401; end"},
		"scope removed": {"reader", ticketRules, func(c ticketCallers) { c["reader"].Scopes = []access.Scope{access.Monitor} }, "problem 403; end"},
		"other claims":  {"manager", ticketRules, func(c ticketCallers) { c["manager"].Claims = map[string]any{"role": "manager", "tenant": "x"} }, "end"},
		"fewer fields":  {"member", strings.Replace(ticketRules, "note, ", "", 1), nil, "end"},
		"field hidden":  {"member", strings.Replace(ticketRules, "status, note", "note", 1), nil, "problem 422; end"},
		"rules removed": {"member", "", nil, "problem 404; end"},
		"other rule":    {"manager", strings.Replace(ticketRules, "note, ", "", 1), func(c ticketCallers) { delete(c, "guest") }, "put 1"},
		"rule renamed":  {"member", strings.Replace(ticketRules, "rule: member", "rule: owner", 1), nil, "put 1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLiveWorld(t, followedInMemory)
			direct, ticketed := w.follow(c.caller, "?status=open").want("start []"), w.follow("", w.ticketFor(c.caller, "?status=open")).want("start []")
			w.apply(t, c.rules, c.edit)
			w.write(adas("1"))
			direct.want(c.want)
			ticketed.want(c.want)
		})
	}
}

func TestLiveEndsWhenTheCredentialExpires(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	c := w.follow("member", "/1").want("start []")
	w.apply(t, ticketRules, func(c ticketCallers) { c["member"].Expires = time.Now().Add(50 * time.Millisecond) })
	c.want("problem 401; end")

	// An issuer tolerates a JWT for some time after its end.
	late := ticketCallers{"late": {Name: "late", Claims: ticketUsers["member"].Claims, Expires: time.Now().Add(-time.Second)}}
	w.keys.Replace(nil, late)
	w.ask(http.MethodGet, "late", "/1").want(t, 401)
	w.ask(http.MethodPost, "late", "/1").want(t, 401)
}

func TestLiveEndsWhileKeysAreUnknown(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	c := w.follow("member", "/1").want("start []")
	w.keys.Suspend(errors.New(marker))
	if c.want("problem 503; end"); strings.Contains(c.text.String(), marker) {
		t.Errorf("the stream has %s", &c.text)
	}
}

func TestLiveEndsWithItsView(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	c := w.follow("member", "/1").want("start []")
	must(t, w.server.views.Put(new(*w.served)))
	w.write(adas("1"))
	c.want("put 1")
	w.server.views.Drop("tickets")
	c.want("problem 404; end")
}

func TestLiveLimitsOfACaller(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.MaxLive = 3 })
	w.write(adas("1"))
	w.apply(t, ticketRules, func(c ticketCallers) {
		c["member"].Limits, c["guest"].Limits = access.Limits{Concurrent: 1, Live: 2}, access.Limits{Rate: 0.0001, Burst: 11}
	})
	first := w.follow("member", "/2")
	w.follow("member", "/2")
	w.ask(http.MethodGet, "member", "/2").want(t, 429).header(t, "Retry-After", "10")
	w.ask(http.MethodPost, "member", "/2").want(t, 429)
	w.ask(http.MethodGet, "member", "/v1/views/tickets/1").want(t, 200) // streams are not in flight
	third := w.follow("guest", "/2")
	w.ask(http.MethodGet, "admin", "/2").want(t, 503)
	first.Body.Close()
	third.Body.Close()
	w.awaitPlaces(1)
	w.follow("member", "/2")

	target := w.ticketFor("guest", "/2") // with it, the guest has spent 6
	w.follow("", target)
	w.ask(http.MethodGet, "", target).want(t, 429)
	w.ask(http.MethodGet, "guest", "/v1/views/tickets/1").want(t, 429)
}
