package queue

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/relaytest"
)

func (w *world) change(changes ...string) {
	must(w.t, w.Handle(w.t.Context(), w.commit(relaytest.Changes(changes...))))
}

// pullChanges leases all available messages, and returns their changes and leases.
func (w *world) pullChanges() (changes, leases []string) {
	deliveries, err := w.Pull(w.t.Context(), 100, 0)
	must(w.t, err)
	for _, d := range deliveries {
		var e struct {
			Type string `json:"event_type"`
			Data json.RawMessage
		}
		must(w.t, json.Unmarshal(d.Event, &e))
		changes, leases = append(changes, relaytest.ChangeText(e.Type, e.Data)), append(leases, d.LeaseID)
	}
	return changes, leases
}

// drain acknowledges messages until none can be pulled, and compares them.
func (w *world) drain(want ...string) {
	w.t.Helper()
	var got []string
	for changes, leases := w.pullChanges(); len(changes) > 0; changes, leases = w.pullChanges() {
		got = append(got, changes...)
		w.accepted(w.Ack(w.t.Context(), leases))
	}
	if !slices.Equal(got, want) {
		w.t.Fatalf("pulled %q, want %q", got, want)
	}
}

// failFirst makes the first message a dead letter. The queue must have one attempt.
func (w *world) failFirst() {
	deliveries, err := w.Pull(w.t.Context(), 1, 0)
	must(w.t, err)
	w.accepted(w.Nack(w.t.Context(), []string{deliveries[0].LeaseID}, nil, ""))
}

func TestOrderAcrossKeys(t *testing.T) {
	for _, test := range relaytest.OrderCases {
		t.Run(test.Name, func(t *testing.T) {
			w := newWorld(t, Config{Attempts: 1, KeepsCopy: func() bool { return true }}, relay.Rules{Key: test.Key})
			w.change(slices.Concat(test.Held, test.Free)...)
			w.failFirst()
			w.drain(test.Free...)
			must(t, w.maintain())
			if s := w.Stats(); s.Held != len(test.Held) || s.Waiting != 0 {
				t.Errorf("the queue has %+v, want %d held", s, len(test.Held))
			}
			w.restart()
			w.drain()
			must(t, w.Redrive(t.Context(), w.letters()))
			w.drain(test.Held...)
			w.wantEmpty()
			if n := w.Status(projectors.Status{}).Documents; n != uint64(len(test.Held)) || len(w.state.lines) > 0 {
				t.Errorf("%d writes since the restart, and %d lines are left", n, len(w.state.lines))
			}
		})
	}
}

// A pull ends the messages of a key before one that waits for another key.
func TestPullStopsAtKeyChange(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{})
	w.change("orders +2a", "orders -2a", "orders +1b", "orders 1b>2b")
	if got, _ := w.pullChanges(); !slices.Equal(got, []string{"orders +2a", "orders -2a", "orders +1b"}) {
		t.Errorf("pulled %q", got)
	}
}

func TestDiscardReleasesOtherKeys(t *testing.T) {
	w := newWorld(t, Config{Attempts: 1}, relay.Rules{})
	w.change("orders +1a", "orders truncate", "orders +2a")
	w.failFirst()
	w.drain()
	_, err := w.stores.Letters.Discard(t.Context(), w.letters()[0].ID)
	must(t, err)
	w.drain("orders truncate", "orders +2a")
}

func TestFailedKeyHoldsTheRow(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{Key: "data.after.customer"})
	w.change("orders +1a", "orders -1a", "orders +1a", "orders +2b")
	w.drain("orders +1a", "orders +2b")
	var err error
	w.config.Route, err = relay.NewRoute(relay.Rules{Key: "key.id"})
	must(t, err)
	w.restart()
	must(t, w.Redrive(t.Context(), w.letters()))
	w.drain("orders -1a", "orders +1a")
}

func TestFailedKeyHoldsTheSubject(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{Key: "data.k"})
	w.publish(`s {"k":"a"}`, `s {}`, `s {"k":"b"}`, `t {"k":"c"}`, `t {"k":"d"}`)
	w.accepted(w.Ack(t.Context(), w.pull("e1 e4 e5")))
	w.pull("")
	if letters := w.letters(); len(letters) != 1 || !strings.HasPrefix(letters[0].DocumentID, "e2#") {
		t.Errorf("the letters are %+v", letters)
	}
}

func TestNothingHidesAGap(t *testing.T) {
	for _, rules := range []relay.Rules{
		{When: "data.total > 100"}, {Key: "data.customer"}, {Pattern: map[string]any{"detail": map[string]any{"country": []any{"DE"}}}},
	} {
		w := newWorld(t, Config{}, rules)
		w.change("gap")
		w.drain("gap")
	}
}

// The fixture has the keys of a queue of format 1 with these changes. Its first message is leased.
func TestFormat1(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{})
	w.commit(relaytest.Changes("orders +1a", "orders 1a>2a", "orders +3a"))
	text, err := os.ReadFile("testdata/format1.json")
	must(t, err)
	var stored map[string]json.RawMessage
	must(t, json.Unmarshal(text, &stored))
	for key, value := range stored {
		must(t, w.stores.Control.Put(t.Context(), key, value))
	}
	w.restart()
	w.change("orders truncate")
	w.restart()
	w.drain("orders +3a")
	w.accepted(w.Ack(t.Context(), []string{"0-TOKEN"}))
	w.drain("orders 1a>2a", "orders truncate")
}

func TestNewerFormat(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{})
	must(t, w.stores.Control.Put(t.Context(), "queues/work/cursor", fmt.Appendf(nil, `{"format":%d}`, format+1)))
	if _, err := Open(t.Context(), w.config, w.stores, quiet); err == nil || !strings.Contains(err.Error(), "format 3") {
		t.Errorf("error %v", err)
	}
}
