package relaytest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/devstack"
)

// LongAttribute checks that an event arrives in structured mode if an attribute is too long for a header, and that other
// events stay in binary mode. size is such a length. read returns all messages so far.
func LongAttribute(t *testing.T, target relay.Target, size int, read func(context.Context) ([]relay.Message, error)) {
	t.Helper()
	chain, long := NewChain(t), strings.Repeat("x", size)
	chain.Append(Event{Subject: long, Data: `{"number":1}`}, Event{Subject: "short", Data: `{"number":2}`})
	p, stop := chain.Start(target, relay.Rules{Key: "'one'", Headers: map[string]string{"region": "north"}})
	defer stop()
	chain.Finish(p)
	if refused, _ := chain.Held(); len(refused) > 0 {
		t.Fatalf("%d events are dead letters", len(refused))
	}
	var got []relay.Message
	devstack.Eventually(t, time.Minute, func() (err error) {
		if got, err = read(t.Context()); err == nil && len(got) < 2 {
			return fmt.Errorf("%d messages have arrived, want 2", len(got))
		}
		return err
	})
	e, err := event.ParseCloudEvent(got[0].Body)
	if err != nil || e.Subject != long || !strings.HasPrefix(got[0].ContentType, "application/cloudevents+json") {
		t.Errorf("the long event has the content type %q and the body %.100s: %v", got[0].ContentType, got[0].Body, err)
	}
	if !slices.ContainsFunc(got[0].Headers, func(h relay.Header) bool { return strings.EqualFold(h.Name, "region") && h.Value == "north" }) {
		t.Errorf("the long event lacks the configured header: %.100v", got[0].Headers)
	}
	for _, h := range got[0].Headers {
		if strings.HasPrefix(strings.ToLower(h.Name), strings.ToLower(target.Capabilities().Binding.Prefix)) {
			t.Errorf("the long event has the header %s of the binary mode", h.Name)
		}
	}
	if string(got[1].Body) != `{"number":2}` {
		t.Errorf("the short event has the body %s, want its data", got[1].Body)
	}
}
