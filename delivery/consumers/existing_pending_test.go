package consumers

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
)

// leavePending makes the handler take all events but those of some rows, as a relay to a webhook does while they fail.
func (w *world) leavePending(ids string) {
	w.locked(func() {
		w.answer = func(events []event.Event) error {
			answer := &stream.PendingError{}
			for i := range events {
				if slices.Contains(strings.Fields(ids), string(events[i].After.Column(0).Text)) {
					answer.Pending = append(answer.Pending, i)
				} else {
					w.got = append(w.got, events[i])
				}
			}
			return answer
		}
	})
}

func TestAPendingEventDelaysOnlyItsRow(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 4, "a")
	w.leavePending("3")
	w.restart()
	w.commit(w.update(3, "b"))
	w.awaitRetry()
	w.send()
	w.expect("existing 1=a, existing 2=a, existing 4=a")
	w.commit(w.update(3, "c"), w.update(4, "c"))
	w.expect("update 4=c")
	w.await(`"state":"running","rows":2`) // the cursor stays before the pending row
	w.leavePending("")
	w.expect("update 3=b, existing 3=b, update 3=c")
	w.await(done)
}

func TestAnErasureAppliesToAPendingRow(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 1, "private")
	w.leavePending("1")
	w.send()
	w.restart()
	w.awaitRetry()
	w.commit(w.update(1, "erased"))
	w.stores.Journal.Forget()
	w.awaitRetry()
	w.leavePending("")
	w.expect("update 1=erased, existing 1=erased")
}
