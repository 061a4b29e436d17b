package relay_test

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/relaytest"
)

// The lease is lost within one call of Handle, between two messages of a key.
func TestReplacedRelaySendsNothingMore(t *testing.T) {
	eachSender(t, func(t *testing.T, target *broker) {
		c := relaytest.NewChain(t)
		c.AppendChanges("orders +1a", "orders -1a")
		c.Confirm = func(context.Context) error {
			target.mu.Lock()
			defer target.mu.Unlock()
			if len(target.received) > 0 {
				return journal.ErrFenced
			}
			return nil
		}
		if err := c.Run(target, relay.Rules{}); !errors.Is(err, journal.ErrFenced) {
			t.Errorf("Run: %v", err)
		}
		if refused, _ := c.Held(); len(refused) > 0 {
			t.Errorf("dead letters: %+v", refused)
		}
		target.want(t, "after the take-over", "orders +1a")
	})
}
