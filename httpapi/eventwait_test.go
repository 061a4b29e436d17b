package httpapi

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestWaitForEvent(t *testing.T) {
	w := newWorld(t, nil)
	appendOrders(t, w, 3)
	all := into[eventsBody](t, w.get("/v1/events").want(t, 200)).Events
	fourth := envelopeOf(t, all[3])
	path := "/v1/events/wait?projector=orders.cache&event_id=" + url.QueryEscape(fourth.ID)

	w.cache.Advance(0x1030, fourth.Place.Offset-1)
	late := w.get(path+"&wait=1ms").want(t, 504).header(t, "Retry-After", "1").problem(t)
	if late.Reached != "0/1030@"+epoch || late.Wanted != "0/2000@"+epoch || !strings.Contains(late.Detail, fmt.Sprint(uint64(fourth.Place.Offset-1))) {
		t.Errorf("got %+v", late)
	}
	answers := make(chan eventWaitBody, 1)
	go func() { answers <- into[eventWaitBody](t, w.get(path+"&wait=30s").want(t, 200)) }()
	devstack.Eventually(t, time.Minute, func() error {
		if n := w.server.reads.Waiting(); n != 1 {
			return fmt.Errorf("%d are waiting", n)
		}
		return nil
	})
	w.cache.Advance(0x2030, fourth.Place.Offset+2)
	if got := <-answers; got.EventID != fourth.ID || got.EventType != "orders.created" || got.Offset != fourth.Place.String() || got.Position != "0/2030@"+epoch {
		t.Errorf("got %+v", got)
	}

	w.cache.Reported.State = projectors.StateStopped
	last := envelopeOf(t, all[8])
	w.get("/v1/events/wait?wait=1ms&projector=orders.cache&event_id="+last.ID).want(t, 503)
}

// The event may come later than the request for it.
func TestWaitForEventToCome(t *testing.T) {
	w := newWorld(t, nil)
	appendOrders(t, w, 1)
	w.cache.Advance(0xffff, event.NewOffset(1000, 0))
	const path = "/v1/events/wait?from=0&projector=orders.cache&correlation_id=request-2&type=orders.created&wait="
	if p := w.get(path+"1ms").want(t, 504).problem(t); !strings.Contains(p.Detail, "has not come") {
		t.Errorf("got %+v", p)
	}
	answers := make(chan eventWaitBody, 1)
	go func() { answers <- into[eventWaitBody](t, w.get(path+"30s").want(t, 200)) }()
	caused(t, w, 2, `{"correlation_id":"request-2"}`)
	if got := <-answers; got.EventType != "orders.created" || got.Offset == "" {
		t.Errorf("got %+v", got)
	}
}

func TestWaitForEventRefuses(t *testing.T) {
	w := newWorld(t, nil)
	appendOrders(t, w, 3)
	first := envelopeOf(t, into[eventsBody](t, w.get("/v1/events?limit=1").want(t, 200)).Events[0])
	for query, status := range map[string]int{
		"projector=orders.cache": 422, "event_id=1": 422, "projector=nobody&event_id=1": 404, "projector=orders.cache&event_id=1&correlation_id=2": 422,
		"projector=orders.cache&correlation_id=1&type=*": 422, "projector=orders.cache&from=yesterday&event_id=1": 422,
		"wait=30s&projector=orders.cache&event_id=" + strings.TrimSuffix(first.ID, "-0") + "-7": 404, // others of its transaction, and after, are there
	} {
		w.get("/v1/events/wait?"+query).want(t, status)
	}
}
