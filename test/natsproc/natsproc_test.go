package natsproc

import (
	"context"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestKilledServerKeepsItsStream kills a server, and finds its stream after the next start.
func TestKilledServerKeepsItsStream(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := Start(ctx, t.TempDir(), 1)
	must(err)
	defer func() { must(c.Close()) }()
	must(c.retry(ctx, func(ctx context.Context, js jetstream.JetStream) error {
		_, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "kept"})
		return err
	}))
	find := func(ctx context.Context, js jetstream.JetStream) error {
		_, err := js.Stream(ctx, "kept")
		return err
	}
	must(c.Servers[0].Kill())
	if c.try(ctx, find) == nil {
		t.Error("the killed server answers")
	}
	must(c.Servers[0].Start())
	must(c.retry(ctx, find))
}
