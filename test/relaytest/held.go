package relaytest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

// holds runs a relay and the projector that hands events to it. The service refuses one event because of its size. Later
// events with its key must wait, also after a restart, until the cause is removed or the event is discarded.
func holds(t *testing.T, s Service) {
	const keys, tooLarge = 3, 4 // events with the keys order-0, order-1 and order-2 in turn; the number of the refused one
	c := NewChain(t)
	appendEvents := func(count int) {
		var events []Event
		for number := c.Appended; len(events) < count; number++ {
			text := "Grüße"
			if number == tooLarge {
				text = strings.Repeat("x", s.TooLarge)
			}
			events = append(events, Event{fmt.Sprintf("order-%d", number%keys), fmt.Sprintf(`{"number":%d,"text":%q}`, number, text)})
		}
		c.Append(events...)
	}
	appendEvents(9)
	p, stop := c.Start(s.Target, relay.Rules{})
	c.Finish(p)
	stop()
	appendEvents(6)
	p, stop = c.Start(s.Target, relay.Rules{})
	defer func() { stop() }()
	c.Finish(p)

	checkNumbers(t, s, "while the event is held", []int{0, 3, 6, 9, 12}, []int{1}, []int{2, 5, 8, 11, 14})
	refused, waiting := c.Held()
	if len(refused) != 1 || len(waiting) != 3 {
		t.Fatalf("%d events are refused and %d wait, want 1 and 3: %+v", len(refused), len(waiting), refused)
	}
	if l := refused[0]; l.Class != sink.Permanent.String() || !strings.Contains(l.Reason, s.Reason) || s.Reason == "" {
		t.Errorf("the dead letter has the class %s and the reason %q, want %q in it", l.Class, l.Reason, s.Reason)
	}

	released := []int{1, 4, 7, 10, 13}
	if s.Accept != nil {
		s.Accept(t)
		devstack.Eventually(t, time.Minute, func() error { // a server may apply its new limit after it has answered
			err := p.Redrive(t.Context(), append(refused, waiting...))
			if refused, waiting = c.Held(); len(refused) > 0 {
				return errors.New("still refused: " + refused[0].Reason)
			}
			must(t, err)
			return nil
		})
	} else {
		released = []int{1, 7, 10, 13}
		if found, err := c.Letters.Discard(t.Context(), refused[0].ID); err != nil || !found {
			t.Fatalf("discard: %t, %v", found, err)
		}
		devstack.Eventually(t, time.Minute, func() error {
			if _, waiting := c.Held(); len(waiting) > 0 {
				return errors.New("events still wait")
			}
			return nil
		})
	}
	checkNumbers(t, s, "after the release", []int{0, 3, 6, 9, 12}, released, []int{2, 5, 8, 11, 14})
	if refused, waiting := c.Held(); len(refused)+len(waiting) > 0 {
		t.Errorf("%d refused and %d waiting events are left", len(refused), len(waiting))
	}
}

// checkNumbers fails unless exactly these numbers of each key have arrived, in this order if the service keeps one.
// Repeated messages are allowed.
func checkNumbers(t *testing.T, s Service, when string, want ...[]int) {
	t.Helper()
	count := 0
	for _, numbers := range want {
		count += len(numbers)
	}
	got := make([][]int, len(want))
	for _, m := range received(t, s, count) {
		number := numberOf(t, m)
		if key := number % len(want); !slices.Contains(got[key], number) {
			got[key] = append(got[key], number)
		}
	}
	if !s.Target.Capabilities().Order {
		for _, numbers := range got {
			slices.Sort(numbers)
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: %v have arrived, want %v", when, got, want)
	}
}
