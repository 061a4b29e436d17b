package nats

import (
	"context"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

func TestClose(t *testing.T) {
	s := natstest.Start(t, 0)
	newStream(t, s.URL(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders"}})
	proxy := relaytest.Proxy(t, strings.TrimPrefix(s.URL(), "nats://"))
	relaytest.Closes(t, proxy, func() (relay.Target, error) {
		return Open(t.Context(), relay.Address{URL: "nats://" + proxy.Address() + "/orders"})
	})
}

// TestSendAfterInterruption ends the context of a call that does not return. The next call connects again.
func TestSendAfterInterruption(t *testing.T) {
	s := natstest.Start(t, 0)
	newStream(t, s.URL(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders"}})
	to := open(t, s.URL()+"/orders")
	send := func(number int) {
		t.Helper()
		if rejected, err := to.Send(t.Context(), []relay.Message{relaytest.Message(to, "a", number)}); err != nil || len(rejected) > 0 {
			t.Fatalf("message %d: rejected %v, error %v", number, rejected, err)
		}
	}
	send(1)
	ctx, cancel := context.WithCancel(t.Context())
	stop := to.watch(ctx)
	cancel()
	<-to.inbox.lost
	stop()
	send(2)
}
