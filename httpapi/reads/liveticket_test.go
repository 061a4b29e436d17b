package reads

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
)

func TestTicketOpensOnlyItsQuery(t *testing.T) {
	t.Parallel()
	const page = "https://shop.example"
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.Prefix, c.CORS = "/api", []string{page} })
	w.write(adas("1"), withStatus(adas("2"), "done"), foreign("3"))
	w.do(http.MethodOptions, liveTarget(""), "Origin", page, "Access-Control-Request-Method", "POST").want(t, 204)
	issued := w.ask(http.MethodPost, "member", "?status=open", "Origin", page, "Sec-Fetch-Site", "cross-site").want(t, 200).
		header(t, "Cache-Control", "no-store", "Access-Control-Allow-Origin", page)
	body := into[ticketBody](t, issued)
	secret, ok := strings.CutPrefix(body.URL, "/api/v1/subscriptions/tickets?ticket=")
	if left := time.Until(body.Expires); !ok || len(secret) < 26 || left > ticketLife || left < ticketLife/2 {
		t.Fatalf("the ticket is %+v", body)
	}
	first := w.follow("", body.URL, "Origin", page).want("start [1]; put 1")
	wantSame(t, "the origin", first.Header.Get("Access-Control-Allow-Origin"), page)
	second := w.follow("admin", body.URL).want("start [1]; put 1") // a credential adds nothing
	first.want("end")
	wantSame(t, "Vary", strings.Join(issued.Header.Values("Vary"), ", "), "Origin, Authorization")
	head, err := http.NewRequestWithContext(t.Context(), http.MethodHead, w.http.URL+liveTarget(body.URL), nil)
	must(t, err)
	headers, err := w.streams.RoundTrip(head)
	must(t, err)
	must(t, headers.Body.Close())
	wantSame(t, "HEAD", headers.Status+" "+headers.Header.Get("Content-Type"), "200 OK "+"text/event-stream")
	w.write(adas("4"))
	if second.want("put 4"); strings.Contains(second.text.String(), marker) {
		t.Errorf("the stream has %s", &second.text)
	}
	w.awaitPlaces(1)

	w.ask(http.MethodGet, "", body.URL+"&status=done").want(t, 422)
	w.ask(http.MethodGet, secret, "/1").want(t, 401)
	w.ask(http.MethodGet, "", "/1?ticket="+secret).want(t, 401)
	unknown := w.ask(http.MethodGet, "", body.URL+"A").want(t, 401).observed()
	wantSame(t, "another view", w.ask(http.MethodGet, "", "/v1/subscriptions/other?ticket="+secret).observed(), unknown)
	if seen := w.log.String() + string(w.get("/metrics", "Authorization", "Bearer admin").body); strings.Contains(seen, secret) || !strings.Contains(seen, "the ticket is not valid") {
		t.Errorf("log and metrics have %s", seen)
	}
}

func TestTicketIsCheckedAtEachUse(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.write(adas("1"))
	target := w.ticketFor("member", "/1")
	w.apply(t, strings.Replace(ticketRules, "note, ", "", 1), nil)
	if c := w.follow("", target).want("start [1]; put 1"); strings.Contains(c.text.String(), "note") {
		t.Errorf("the stream has %s", &c.text)
	}
	w.apply(t, "", nil)
	w.ask(http.MethodGet, "", target).want(t, 404)
	w.apply(t, ticketRules, func(c ticketCallers) { delete(c, "member") })
	w.ask(http.MethodGet, "", target).want(t, 401)
}

func TestTicketNeedsNoAccessSection(t *testing.T) {
	t.Parallel()
	for _, token := range []string{"", "admin"} {
		w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.Access, c.Token = nil, token })
		w.follow("", w.ticketFor(token, "/1")).want("start []")
		w.ask(http.MethodGet, "", "/v1/subscriptions/tickets?ticket=x").want(t, 401)
		if token != "" {
			w.ask(http.MethodPost, "", "/1").want(t, 401)
			w.ask(http.MethodGet, "", "/v1/subscriptions/../views/tickets/1").want(t, 401)
			w.ask(http.MethodGet, "", "/v1/subscriptions%2F..%2Fviews/tickets/1").want(t, 404)
		}
	}
}

func TestTicketExpires(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	soon := time.Now().Add(10 * time.Minute).Truncate(time.Second)
	w.apply(t, ticketRules, func(c ticketCallers) { c["guest"].Expires = soon })
	if got := into[ticketBody](t, w.ask(http.MethodPost, "guest", "/1").want(t, 200)).Expires; !got.Equal(soon) {
		t.Errorf("the ticket expires at %v, and its key at %v", got, soon)
	}
	w.server.liveQueries.places.life = 200 * time.Millisecond
	c := livetest.Follow(t, livetest.Config{URL: w.http.URL + w.ticketFor("member", "/1")})
	w.awaitMetric("lanternist_live_tickets", "1")
	devstack.Eventually(t, livePatience, func() error {
		if s := c.State(); !s.Ended || len(s.Problems) != 1 || s.Problems[0].Status != 401 {
			return fmt.Errorf("the client is at %+v", s)
		}
		return nil
	})
	w.awaitPlaces(1)
}

func TestTicketsOfClosedPagesGiveWay(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.MaxLive = 3 })
	places := w.server.liveQueries.places
	places.grace = time.Hour
	w.apply(t, ticketRules, func(c ticketCallers) { c["member"].Limits = access.Limits{Live: 2} })
	kept := w.follow("", w.ticketFor("member", "/1")).want("start []")
	var reloaded []string
	for range 5 {
		reloaded = append(reloaded, w.ticketFor("member", "/1"))
		w.follow("", reloaded[len(reloaded)-1]).want("start []").Body.Close()
		devstack.Eventually(t, livePatience, func() error {
			places.mu.Lock()
			defer places.mu.Unlock()
			if len(places.idle) == 0 {
				return errors.New("the stream is open")
			}
			return nil
		})
	}
	w.ask(http.MethodGet, "", reloaded[0]).want(t, 401)
	unused := w.ticketFor("member", "/1")
	w.ask(http.MethodPost, "member", "/1").want(t, 429) // a new ticket keeps its place

	places.grace = 0
	spare := w.ticketFor("guest", "/1")
	w.follow("manager", "/1").want("start []")
	w.ask(http.MethodGet, "", spare).want(t, 401)
	w.ask(http.MethodPost, "guest", "/1").want(t, 503)
	w.follow("", unused).want("start []")
	w.write(adas("1"))
	kept.want("put 1")
}

func TestTicketsHaveBoundedMemory(t *testing.T) {
	t.Parallel()
	places, large := newLivePlaces(100), &liveRequest{query: strings.Repeat("x", ticketBytesMax/64)}
	places.grace = 0
	for range 80 {
		if _, _, refusal := places.issue(&access.Principal{Name: "token"}, large); refusal != nil {
			t.Fatal(refusal)
		}
	}
	if got := places.ticketCount(); got != 64 {
		t.Errorf("%d tickets are kept", got)
	}
}
