package engine

import (
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/projectors/stream"
)

// Readiness does not wait for consumers, so the position of a new one must be fixed before it runs.
func TestNewConsumerHasItsPositionBeforeItRuns(t *testing.T) {
	m := newModel(t)
	h := &host{cfg: m.cfg, log: Quiet, Stores: &stores.Stores{Journal: m.journal, Control: modelControl{p: &modelDaemon{model: m, points: -1}}}}
	for from, want := range map[string]bool{"end": true, "beginning": false} {
		name := relayPrefix + from
		if _, err := h.consumerStream(t.Context(), name, &config.Consumer{From: from}); err != nil {
			t.Fatal(err)
		}
		cp, found, err := stream.LoadCheckpoint(t.Context(), h.Control, name)
		if err != nil || found != want || found && cp.JournalID != h.Journal.Identity() {
			t.Errorf("from %s: checkpoint %+v, found %t, %v", from, cp, found, err)
		}
	}
}
