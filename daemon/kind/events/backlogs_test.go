package events

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/plan"
)

func TestRemovedRelayLosesItsLetters(t *testing.T) {
	ctx := t.Context()
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	letters, err := deadletter.Open(ctx, store)
	if err != nil {
		t.Fatal(err)
	}
	for _, projector := range []string{"relay.a", "relay.ab"} {
		if err := store.Put(ctx, kind.StreamCheckpoints+projector, []byte(`{"offset":65537}`)); err != nil {
			t.Fatal(err)
		}
		if err := letters.Park(ctx, deadletter.Letter{Projector: projector, DocumentID: "e1", Offset: 65536, Reason: "400"}); err != nil {
			t.Fatal(err)
		}
	}
	cfg := &config.Config{}
	cfg.Events.Consumers = map[string]config.Consumer{"ab": {To: &config.Relay{}}}
	stored, err := StoredConsumers(ctx, store, cfg)
	if err != nil {
		t.Fatal(err)
	}
	removed := plan.New(&plan.Deployment{Consumers: stored}, &plan.Deployment{Consumers: []plan.Consumer{{Projector: "relay.ab"}}}, plan.Options{DeleteBacklogs: "relay.a"})
	const want = "relay a is not configured any more, so it is removed: its dead letters (1) can no longer be redriven, and the events after offset 1.1"
	if got := removed.Warnings; len(got) != 1 || !strings.HasPrefix(got[0], want) {
		t.Errorf("got %q", got)
	}
}
