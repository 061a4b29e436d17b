package relay_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
)

// receiver takes single messages. A function answers for the first event.
type receiver struct {
	broker
	first func(context.Context) error
}

func newReceiver(first func(context.Context) error) *receiver {
	return &receiver{broker{limits: relay.Capabilities{Concurrency: 4, Binding: binary}}, first}
}

func (r *receiver) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	if firstEvent(messages[0].ID) {
		if err := r.first(ctx); err != nil {
			return nil, err
		}
	}
	return r.broker.Send(ctx, messages)
}

func (r *receiver) await(t *testing.T, want ...string) {
	t.Helper()
	devstack.Eventually(t, 30*time.Second, func() error {
		if got := r.changes(); !slices.Equal(got, want) {
			return fmt.Errorf("%q have arrived, want %q", got, want)
		}
		return nil
	})
}

var errServer = errors.New("500")

func TestFailedLetterIsRetried(t *testing.T) {
	for name, holdEvents := range map[string]int{"running": 0, "stopped by too many letters": 2} {
		t.Run(name, func(t *testing.T) {
			c := relaytest.NewChain(t)
			c.Config.FirstRetry, c.HoldEvents = time.Millisecond, holdEvents
			var repaired atomic.Bool
			target := newReceiver(func(context.Context) error {
				if !repaired.Load() {
					return errServer
				}
				return nil
			})
			c.AppendChanges("orders +1a", "orders +2a", "orders 1a>1b")
			p, stop := c.Start(target, relay.Rules{})
			defer stop()
			c.Finish(p)
			c.AppendChanges("orders -1b")
			devstack.Eventually(t, time.Minute, func() error {
				if s := p.Status(); s.Parked < 3 && s.State != projectors.StateStopped {
					return errors.New("the last event is not held yet")
				}
				return nil
			})
			repaired.Store(true)
			target.await(t, "orders +2a", "orders +1a", "orders 1a>1b", "orders -1b")
		})
	}
}

func TestRetryOutlastsARestartAndDelaysNoOtherKey(t *testing.T) {
	c, target := relaytest.NewChain(t), newReceiver(func(context.Context) error { return errServer })
	c.Config.FirstRetry = time.Millisecond
	c.AppendChanges("orders +1a", "orders +2a", "orders 1a>1b")
	p, stop := c.Start(target, relay.Rules{})
	c.Finish(p)
	stop()
	if refused, _ := c.Held(); refused[0].RetryAt.IsZero() {
		t.Fatal("no retry is scheduled")
	}
	began := make(chan struct{})
	open, answer := context.WithCancel(t.Context())
	target = newReceiver(func(context.Context) error {
		close(began)
		<-open.Done()
		return nil
	})
	c.Restore(nil)
	_, stop = c.Start(target, relay.Rules{})
	defer stop()
	defer answer()
	<-began
	c.AppendChanges("orders -1b", "orders +3a")
	target.await(t, "orders +3a")
	answer()
	target.await(t, "orders +3a", "orders +1a", "orders 1a>1b", "orders -1b")
}

func TestRejectedLetterIsNotRetried(t *testing.T) {
	c := relaytest.NewChain(t)
	c.AppendChanges("orders +1a")
	p, stop := c.Start(newReceiver(func(context.Context) error { return sink.Permanentf("422") }), relay.Rules{})
	defer stop()
	c.Finish(p)
	if refused, _ := c.Held(); !refused[0].RetryAt.IsZero() {
		t.Errorf("a retry is scheduled for %v", refused[0].RetryAt)
	}
}
