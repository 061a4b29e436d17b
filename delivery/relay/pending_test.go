package relay_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
)

// downBroker takes nothing.
type downBroker struct {
	broker
	tried atomic.Bool
}

func (b *downBroker) Send(context.Context, []relay.Message) ([]relay.Rejected, error) {
	b.tried.Store(true)
	return nil, relay.ErrBusy
}

// A key change waits for a dead letter of its new key, and for an event of its old key that an outage delays. The letter is
// discarded while the relay is stopped.
func TestDiscardReleasesNoEventBeforeAnUnfinishedOne(t *testing.T) {
	eachSender(t, func(t *testing.T, target *broker) {
		c := relaytest.NewChain(t)
		target.refuses = firstEvent
		c.AppendChanges("orders -2a")
		p, stop := c.Start(target, relay.Rules{})
		c.Finish(p)
		stop()
		c.AppendChanges("orders +1b", "orders 1b>2b")
		down := &downBroker{limits: target.limits}
		_, stop = c.Start(down, relay.Rules{})
		devstack.Eventually(t, time.Minute, func() error {
			if !down.tried.Load() {
				return errors.New("nothing was sent")
			}
			return nil
		})
		stop()
		refused, _ := c.Held()
		if found, err := c.Letters.Discard(t.Context(), refused[0].ID); err != nil || !found {
			t.Fatalf("discard: %t, %v", found, err)
		}
		p, stop = c.Start(target, relay.Rules{})
		defer stop()
		c.Finish(p)
		target.want(t, "after the discard", "orders +1b", "orders 1b>2b")
	})
}

// A producer may give two events the same id. If the second fails, it must not be taken for the stored first one.
func TestRepeatedID(t *testing.T) {
	c, calls := relaytest.NewChain(t), 0
	c.Append(relaytest.Event{Subject: "a", Data: `{"n":1}`})
	c.Append(relaytest.Event{Subject: "a", Data: `{"n":2},"event_id":"e1"`})
	target := &flakyBroker{fails: func() bool { calls++; return calls == 2 }}
	p, stop := c.Start(target, relay.Rules{})
	c.Finish(p)
	stop()
	if got := target.received; len(got) != 2 || got[1].ID != "e1" || !strings.Contains(string(got[1].Body), `"n":2`) {
		t.Errorf("%d messages have arrived: %+v", len(got), got)
	}
}

// flakyBroker fails some calls before it stores anything.
type flakyBroker struct {
	broker
	fails func() bool
}

func (b *flakyBroker) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	if b.fails() {
		return nil, errors.New("connection lost")
	}
	return b.broker.Send(ctx, messages)
}
