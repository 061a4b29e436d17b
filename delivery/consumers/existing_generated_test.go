package consumers

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestTheCopyEqualsTheTable changes a table in every way while its rows are sent to a receiver that fails, rejects
// events and drops repeated ids. The projector is restarted at random.
func TestTheCopyEqualsTheTable(t *testing.T) {
	first := testplan.Seed(t)
	for seed := first; seed < first+12; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w, table := newWorld(t), map[int]string{}
			w.load(w.items, 60, "0")
			for id := 1; id <= 60; id++ {
				table[id] = "0"
			}
			random, faults := rand.New(rand.NewPCG(seed, 0)), rand.New(rand.NewPCG(seed, 1))
			allowed := 0 // calls of the handler, so that the run lasts as long as the changes
			w.answer = func([]event.Event) error {
				if allowed == 0 {
					return errDown
				}
				allowed--
				return []error{errRejected, errDown, nil, nil, nil, nil}[faults.IntN(6)]
			}
			w.send()
			w.restart()
			for n := 1; n <= 80; n++ {
				w.locked(func() { allowed += 2 })
				w.commit(w.randomChange(random, table, strconv.Itoa(n)))
				if random.IntN(10) == 0 {
					w.restart()
				}
			}
			w.answerWith("", nil)
			w.await(done)
			devstack.Eventually(t, worldPatience, func() error {
				if at, head := w.stream.Watermark().Offset, w.stores.Journal.Head().Offset; at < head {
					return fmt.Errorf("the projector is at %s, the journal at %s", at, head)
				}
				return nil
			})
			must(t, w.stream.Redrive(t.Context(), w.parked()))
			if got := applied(t, w.received()); !maps.Equal(got, table) {
				t.Errorf("the copy is %v, the table %v", got, table)
			}
		})
	}
}

// randomChange changes the table, and returns the event.
func (w *world) randomChange(random *rand.Rand, table map[int]string, value string) event.Event {
	id, other := 1+random.IntN(80), 1+random.IntN(80)
	old, exists := table[id]
	_, taken := table[other]
	switch kind := random.IntN(200); {
	case kind == 0:
		clear(table)
		return event.Event{Op: event.Truncate, Schema: w.items}
	case !exists:
		table[id] = value
		return event.Event{Op: event.Insert, Schema: w.items, After: rowOf(id, value)}
	case kind < 40:
		delete(table, id)
		return event.Event{Op: event.Delete, Schema: w.items, Before: rowOf(id, old)}
	case kind < 120 && !taken:
		delete(table, id)
		table[other] = value
		return event.Event{Op: event.Update, Schema: w.items, Before: rowOf(id, old), After: rowOf(other, value)}
	}
	table[id] = value
	return w.update(id, value)
}

// applied returns the copy that events make. Values grow with each change, so a row must never get a lower one.
func applied(t *testing.T, events []event.Event) map[int]string {
	number := func(text []byte) int {
		n, err := strconv.Atoi(string(text))
		must(t, err)
		return n
	}
	copied, newest := map[int]string{}, map[int]int{}
	var seen []string
	for i := range events {
		ev := &events[i]
		eventID := string(ev.AppendID(nil, source))
		if slices.Contains(seen, eventID) {
			continue
		}
		if seen = append(seen, eventID); ev.Op == event.Truncate {
			clear(copied)
		}
		if ev.Before != nil {
			delete(copied, number(ev.Before.Column(0).Text))
		}
		if ev.After != nil {
			id, value := number(ev.After.Column(0).Text), number(ev.After.Column(1).Text)
			if value < newest[id] {
				t.Errorf("%s came after the value %d", show(ev), newest[id])
			}
			copied[id], newest[id] = strconv.Itoa(value), value
		}
	}
	return copied
}
