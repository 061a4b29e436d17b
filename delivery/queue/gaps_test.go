package queue

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
)

func TestDeadGapHoldsNoChange(t *testing.T) {
	for _, key := range []string{"", "'all'"} {
		w := newWorld(t, Config{Attempts: 1}, relay.Rules{Key: key})
		w.change("gap", "orders +1a")
		w.failFirst()
		must(t, w.maintain())
		w.drain("orders +1a")
		w.restart()
		w.change("items +1a")
		w.drain("items +1a")
		must(t, w.Redrive(t.Context(), w.letters()))
		w.drain("gap")
		w.wantEmpty()
	}
}

func TestGapBehindADeadLetterHoldsNoChange(t *testing.T) {
	w := newWorld(t, Config{Attempts: 1}, relay.Rules{})
	w.change("orders +1a", "gap", "orders -1a", "items +1a")
	w.failFirst()
	w.restart()
	w.drain("gap", "items +1a")
	must(t, w.Redrive(t.Context(), w.letters()))
	w.drain("orders +1a", "orders -1a")
}
