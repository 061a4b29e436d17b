package daemon_test

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
)

// The hints of package stream say that a restart removes a checkpoint from which a projector cannot continue.
func TestStartRemovesAnUnusableCheckpoint(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	quiet := slog.New(slog.DiscardHandler)
	store, err := control.OpenPebble(t.TempDir(), quiet)
	must(err)
	t.Cleanup(func() { must(store.Close()) })
	registry, err := schemas.Open(t.Context(), store)
	must(err)
	log, err := segments.Open(t.TempDir(), segments.Config{SegmentSize: 1 << 20}, quiet)
	must(err)
	j, err := journal.Open(t.Context(), log, registry, journal.Config{}, quiet)
	must(err)
	t.Cleanup(func() { must(j.Close()) })
	h := &kind.Host{Logger: quiet, Stores: &stores.Stores{Journal: j, Control: store}}
	id, head := j.Identity(), j.Head().Offset
	for name, c := range map[string]struct {
		stored  string
		dropped bool
	}{
		"usable":             {fmt.Sprintf(`{"offset": %d, "journal_id": %q}`, head, id), false},
		"of another journal": {fmt.Sprintf(`{"offset": %d, "journal_id": "other"}`, head), true},
		"after the end":      {fmt.Sprintf(`{"offset": %d, "journal_id": %q}`, head+1, id), true},
		"damaged":            {`{"offset": `, true},
	} {
		must(store.Put(t.Context(), kind.StreamCheckpoints+"audit", []byte(c.stored)))
		if dropped, err := h.DropUnusable(t.Context(), "audit"); err != nil || dropped != c.dropped {
			t.Errorf("%s: dropped %t, %v", name, dropped, err)
		}
		if _, found, err := stream.LoadCheckpoint(t.Context(), store, "audit"); err != nil || found == c.dropped {
			t.Errorf("%s: found afterwards %t, %v", name, found, err)
		}
	}
}
