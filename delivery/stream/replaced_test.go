package stream

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
)

// Each transaction has a state of the documents 0, 1 and 2, or of the first ones. Its fourth event stands for a gap.
func TestLaterStateReplacesLetter(t *testing.T) {
	for _, retries := range []bool{false, true} {
		w := newWorld(t, journal.Config{})
		var mu sync.Mutex
		var taken []string
		send := func(_ context.Context, ev *event.Event) error {
			state := string(ev.After.Column(0).Text)
			if slices.Contains([]string{"1.0", "1.1", "3.1", "4.1", "5.1"}, state) {
				return sink.Permanentf("%s is refused", state)
			}
			mu.Lock()
			defer mu.Unlock()
			taken = append(taken, state)
			return nil
		}
		start := func(documents bool) (stop func() error) {
			p := w.holding(HandlerFunc(func(ctx context.Context, events []event.Event) error { return send(ctx, &events[0]) }), func(cfg *Config) {
				cfg.BatchEvents, cfg.Order = 1, func(_ context.Context, ev *event.Event) (Order, error) {
					if ev.Ordinal == 3 {
						return Order{Whole: []string{"all"}}, nil
					}
					return Order{Keys: []string{byIndex(ev)}, Within: []string{"all"}}, nil
				}
				if retries {
					cfg.Retry = &Retry{First: 5 * time.Millisecond, Send: send, Temporary: func(error) bool { return false }}
				}
				if documents {
					cfg.Document = func(ev *event.Event) (*deadletter.Sent, []byte) {
						if ev.Ordinal == 3 {
							return nil, nil
						}
						return &deadletter.Sent{View: "v", ID: byIndex(ev)}, ev.After.Column(0).Text
					}
				}
			})
			t.Cleanup(p.Close)
			return w.run(p)
		}
		await := func(want string) {
			t.Helper()
			devstack.Eventually(t, time.Minute, func() error {
				var letters []string
				for _, l := range w.lettersOf(t) {
					if l, _, _ = w.letters.Get(t.Context(), l.ID); l.Sent != nil {
						l.Class += " " + string(l.Payload)
					}
					letters = append(letters, l.Class)
				}
				mu.Lock()
				defer mu.Unlock()
				if got := fmt.Sprint(slices.Sorted(slices.Values(taken)), letters); got != want {
					return fmt.Errorf("retries %t: got %s, want %s", retries, got, want)
				}
				return nil
			})
		}
		stop := start(false) // as an earlier version
		w.append(chunk{events: 3}, chunk{events: 1})
		await("[1.2] [permanent permanent waiting]")
		devstack.Eventually(t, time.Minute, func() error {
			if cp, _, err := LoadCheckpoint(t.Context(), w.control, "file"); err != nil || cp.Offset < w.journal.Head().Offset {
				return fmt.Errorf("the checkpoint is %+v: %w", cp, err)
			}
			return nil
		})
		_ = stop()
		start(true)
		await("[1.2 2.0] [permanent 1.1]")
		w.append(chunk{events: 2}, chunk{events: 2})
		await("[1.2 2.0 3.0 4.0] [permanent 4.1]")
		w.append(chunk{events: 4})
		await("[1.2 2.0 3.0 4.0 5.0 5.2 5.3] []")
	}
}
