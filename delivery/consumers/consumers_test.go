package consumers_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/store/control"
)

func registry(t *testing.T) *contracts.Registry {
	t.Helper()
	r, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func consumer(t *testing.T, cfg consumers.Config) *consumers.Consumer {
	t.Helper()
	s, err := consumers.New(map[string]consumers.Config{"billing": cfg}, registry(t))
	if err != nil {
		t.Fatal(err)
	}
	c, err := s.Get("billing")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// given is an event as a consumer gets it.
func given(t *testing.T, c *consumers.Consumer, e event.Envelope) map[string]any {
	t.Helper()
	text := c.Append([]byte(" "), e)
	members := map[string]any{}
	if err := json.Unmarshal(text, &members); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return members
}

func placed() event.Envelope {
	return event.Envelope{
		ID: "7-1-0", Type: "order.placed", Version: 1, Subject: "public.orders/42", Key: json.RawMessage(`{"id":42}`),
		Data: json.RawMessage(`{"order_id":42,"customer_id":7,"total":99.90}`), Metadata: json.RawMessage(`{"user":"ann"}`),
		Place: event.Place{Offset: 65536, Index: 1},
	}
}

// The same event, as consumers of three modes are given it.
func TestModes(t *testing.T) {
	state := given(t, consumer(t, consumers.Config{Types: map[string]int{"order.placed": 3}}), placed())
	data, _ := state["data"].(map[string]any)
	if total, _ := data["total"].(map[string]any); state["event_version"] != 3. || total["amount"] != 99.9 || total["currency"] != "EUR" {
		t.Errorf("version 3 is %v", state)
	}
	notification := given(t, consumer(t, consumers.Config{Types: map[string]int{"order.placed": 3}, Mode: consumers.Notification}), placed())
	if notification["event_id"] != "7-1-0" || notification["event_type"] != "order.placed" || notification["subject"] != "public.orders/42" ||
		notification["offset"] != "65536-1" || notification["key"] == nil || len(notification) != 5 {
		t.Errorf("notified of %v", notification)
	}
	sourcing := given(t, consumer(t, consumers.Config{Mode: consumers.Sourcing}), placed())
	if data, _ := sourcing["data"].(map[string]any); sourcing["event_version"] != 1. || data["total"] != 99.9 {
		t.Errorf("sourced from %v", sourcing)
	}
}

func TestWants(t *testing.T) {
	some, all := consumer(t, consumers.Config{Types: map[string]int{"order.placed": 2, "customers.*": 0}}), consumer(t, consumers.Config{})
	for name, want := range map[string]bool{"order.placed": true, "order.shipped": false, "customers.created": true, "customersfoo": false, "gap": true} {
		if got := some.Wants(name); got != want || !all.Wants(name) {
			t.Errorf("%s is wanted: %t", name, got)
		}
	}
}

// An event that cannot be converted to the version that the consumer wants comes as it is, with an error. A gap comes
// as it is in every mode.
func TestCastFails(t *testing.T) {
	c := consumer(t, consumers.Config{Types: map[string]int{"order.placed": 3}})
	e := placed()
	e.Version = 9 // of a contract that is newer than ours
	got := given(t, c, e)
	metadata, _ := got["metadata"].(map[string]any)
	failed, _ := metadata["error"].(map[string]any)
	detail, _ := failed["detail"].(string)
	if got["event_version"] != 9. || metadata["user"] != "ann" || failed["version"] != 3. || !strings.Contains(detail, "version 9 of order.placed") {
		t.Errorf("got %v", got)
	}
	if data, _ := got["data"].(map[string]any); data["total"] != 99.9 {
		t.Errorf("its data is %v", data)
	}
	gap := event.Envelope{Type: "gap", Data: json.RawMessage(`{"reasons":["slot-lost"]}`)}
	if got := given(t, consumer(t, consumers.Config{Mode: consumers.Notification}), gap); got["data"] == nil {
		t.Errorf("a gap is %v", got)
	}
	given(t, c, placed())
	usage := c.Usage()
	if len(usage.Types) != 1 {
		t.Fatalf("usage %+v", usage)
	}
	u := usage.Types[0]
	if u.Version != 3 || !u.Stated || u.Seen == nil || u.Seen.Events != 2 || u.Seen.Failed != 1 || u.Seen.Written != 1 || u.Seen.Offset != "65536-1" ||
		!strings.Contains(u.Seen.LastError, "version 9") || u.Seen.Last.IsZero() {
		t.Errorf("usage %+v, seen %+v", u, u.Seen)
	}
}

func TestUnknown(t *testing.T) {
	_, err := consumers.New(map[string]consumers.Config{
		"billing": {Types: map[string]int{"order.plced": 1, "order.placed": 7}}, "replica": {Types: map[string]int{"order.placed": 1}, Mode: consumers.Sourcing},
	}, registry(t))
	for _, want := range []string{"consumer billing", `did you mean "order.placed"`, "version 7 of order.placed", "consumer replica", "remove the version"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not say %s", err, want)
		}
	}
	s, err := consumers.New(map[string]consumers.Config{"billing": {}}, registry(t))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Get("biling"); !errors.Is(err, consumers.ErrUnknown) || !strings.Contains(err.Error(), `"billing"`) {
		t.Error(err)
	}
	if _, err := new(consumers.Set).Get("billing"); !errors.Is(err, consumers.ErrUnknown) {
		t.Error(err)
	}
}

// The record is still there after a restart of the daemon.
func TestKeep(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	}()
	for run := range 3 {
		s, err := consumers.New(map[string]consumers.Config{"billing": {}, "idle": {}}, registry(t))
		if err != nil {
			t.Fatal(err)
		}
		c, err := s.Get("billing")
		if err != nil {
			t.Fatal(err)
		}
		c.Append(nil, placed()) // before the record was read
		if err := s.Restore(t.Context(), store); err != nil {
			t.Fatal(err)
		}
		c.Append(nil, placed())
		if err := s.Save(t.Context(), store); err != nil {
			t.Fatal(err)
		}
		usage := s.Usage()
		if got := usage[0].Types[0].Seen; got == nil || got.Events != uint64(2*run+2) || got.Last.IsZero() || len(usage[1].Types) != 0 {
			t.Fatalf("run %d: %+v", run, got)
		}
	}
}

// TestRunSavesAtTheEnd: what consumers have read until an orderly stop is known after the next start.
func TestRunSavesAtTheEnd(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	stopped := errors.New("stopped")
	for run := range 3 {
		s, err := consumers.New(map[string]consumers.Config{"billing": {}}, registry(t))
		if err != nil {
			t.Fatal(err)
		}
		c, err := s.Get("billing")
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancelCause(t.Context())
		c.Append(nil, placed())
		stop(stopped)
		if err := s.Run(ctx, store, slog.New(slog.DiscardHandler)); !errors.Is(err, stopped) {
			t.Fatal(err)
		}
		if got := s.Usage()[0].Types[0].Seen.Events; got != uint64(run+1) {
			t.Errorf("run %d: %d events were seen, want %d", run, got, run+1)
		}
	}
}
