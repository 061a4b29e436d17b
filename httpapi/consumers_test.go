package httpapi

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// A page and a stream give a consumer the same events, in the form that it has configured.
func TestConsumers(t *testing.T) {
	registry, err := contracts.Load(contracts.Config{})
	must(t, err)
	set, err := consumers.New(map[string]consumers.Config{
		"audit": {Mode: consumers.Sourcing}, "pager": {Types: map[string]int{"orders.*": 0}, Mode: consumers.Notification}, "stock": {Types: map[string]int{"items.created": 0}},
	}, registry)
	must(t, err)
	w := newWorld(t, func(_ *route.Config, p *Parts) { p.Consumers = set })
	appendOrders(t, w, 2)
	for name, want := range map[string]struct{ events, members int }{"audit": {6, 14}, "pager": {6, 5}, "stock": {}} {
		body := into[eventsBody](t, w.get("/v1/events?consumer="+name).want(t, 200))
		if len(body.Events) != want.events {
			t.Errorf("%s is given %d events, want %d", name, len(body.Events), want.events)
		}
		f := follow(t, w.http.URL+"/v1/events/stream?from=0&consumer="+name)
		f.connect()
		for _, raw := range body.Events {
			members := map[string]json.RawMessage{}
			must(t, json.Unmarshal(raw, &members))
			if e := f.event(); len(members) != want.members || e != envelopeOf(t, raw) {
				t.Errorf("%s is given %s, and %+v in the stream", name, raw, e)
			}
		}
	}
	if p := w.get("/v1/events?consumer=pagr").want(t, 422).problem(t); !strings.Contains(p.Errors[0].Message, `"pager"`) {
		t.Errorf("got %+v", p.Errors[0])
	}
	usage := into[consumersBody](t, w.get("/v1/consumers").want(t, 200)).Consumers
	if len(usage) != 3 || usage[1].Consumer != "pager" || len(usage[1].Types) != 2 || usage[1].Types[1].Seen == nil || usage[1].Types[1].Seen.Events != 12 || usage[2].Types[0].Seen != nil {
		t.Errorf("usage %+v", usage)
	}
}

// CloudEvents are the same events in another form.
func TestCloudEvents(t *testing.T) {
	w := newWorld(t, nil)
	appendOrders(t, w, 1)
	native := into[eventsBody](t, w.get("/v1/events?to=end").want(t, 200))
	r := w.get("/v1/events?to=end", "Accept", cloudEventsBatch).want(t, 200).header(t, "Content-Type", cloudEventsBatch, "Lanternist-Next", native.Next)
	batch := into[[]json.RawMessage](t, r)
	if len(batch) != len(native.Events) || len(batch) != 3 {
		t.Fatalf("got %s", r.body)
	}
	f := follow(t, w.http.URL+"/v1/events/stream?from=0")
	f.accept = "text/event-stream, application/cloudevents+json"
	f.connect()
	f.next()
	for i, raw := range batch {
		e, err := event.ParseCloudEvent(raw)
		must(t, err)
		if b, _ := f.next(); string(e.AppendJSON(nil)) != string(native.Events[i]) || b.data != string(raw) {
			t.Errorf("%s is %s, and %s in the stream", native.Events[i], raw, b.data)
		}
	}
	w.get("/v1/events?to=end&cursor="+native.Next, "Accept", cloudEventsBatch).want(t, 200).header(t, "Lanternist-Next", "")
}
