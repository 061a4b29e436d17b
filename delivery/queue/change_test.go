package queue

import (
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
)

func TestReconfigureKeepsLeasesAndAttempts(t *testing.T) {
	ctx, w := t.Context(), newWorld(t, Config{}, relay.Rules{})
	w.publish("a", "b")
	leases, now := w.pull("e1 e2"), time.Duration(0)
	w.accepted(w.Nack(ctx, leases[1:], &now, ""))
	w.config.Lease = time.Hour
	must(t, w.Reconfigure(ctx, w.config))
	w.accepted(w.Ack(ctx, leases[:1]))
	got, err := w.Pull(ctx, 10, 0)
	if err != nil || len(got) != 1 || got[0].Attempt != 2 || !got[0].Expires.Equal(w.now.Add(time.Hour)) {
		t.Errorf("pulled %+v, %v", got, err)
	}
	if first, found, err := FirstOffset(ctx, w.stores.Control, "work"); err != nil || !found || first != w.written[1].Offset {
		t.Errorf("the first offset is %s, %t, %v", first, found, err)
	}
}

func TestCloseEndsWaitsAndWrites(t *testing.T) {
	ctx, w := t.Context(), newWorld(t, Config{}, relay.Rules{})
	w.publish("a")
	leases, waited := w.pull("e1"), make(chan error)
	go func() { waited <- w.Wait(ctx) }()
	w.Close()
	must(t, <-waited)
	if names, err := Stored(ctx, w.stores.Control); err != nil || len(names) != 1 || names[0] != "queue.work" {
		t.Errorf("stored are %q, %v", names, err)
	}
	must(t, Forget(ctx, w.stores.Control, "work"))
	if _, err := w.Extend(ctx, leases, time.Hour); !errors.Is(err, ErrClosed) {
		t.Errorf("extend: %v", err)
	}
	if names, err := Stored(ctx, w.stores.Control); err != nil || len(names) > 0 {
		t.Errorf("stored are %q, %v", names, err)
	}
}
