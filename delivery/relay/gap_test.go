package relay_test

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

func TestRefusedGapHoldsNoChange(t *testing.T) {
	eachSender(t, func(t *testing.T, kind *broker) {
		for _, rules := range []relay.Rules{{When: "data.after.customer == 'a'"}, {Key: "'all'"}} {
			// Earlier versions have stored the letters of all consumers as those of a copy.
			for _, wasCopy := range []bool{false, true} {
				c, target := relaytest.NewChain(t), &broker{limits: kind.limits, refuses: firstEvent}
				c.Config.KeepsCopy = func() bool { return wasCopy }
				c.AppendChanges("gap", "orders +1a")
				p, stop := c.Start(target, rules)
				c.Finish(p)
				if stop(); !wasCopy {
					target.want(t, "after the gap", "orders +1a")
				}
				c.Config.KeepsCopy = nil
				c.AppendChanges("items +1a")
				p, stop = c.Start(target, rules)
				c.Finish(p)
				stop()
				target.want(t, "after a restart", "orders +1a", "items +1a")
				if refused, waiting := c.Held(); len(refused) != 1 || len(waiting) != 0 {
					t.Errorf("%d letters are refused and %d wait, want only the gap", len(refused), len(waiting))
				}
			}
		}
	})
}

// A receiver may answer an unknown type with 404, which looks like an outage.
func TestFailingGapHoldsNoChange(t *testing.T) {
	c, target := relaytest.NewChain(t), newReceiver(func(context.Context) error { return relay.ErrUnavailable })
	c.AppendChanges("gap", "orders +1a")
	p, stop := c.Start(target, relay.Rules{})
	defer stop()
	target.await(t, "orders +1a")
	c.Finish(p)
}
