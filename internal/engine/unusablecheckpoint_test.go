package engine

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/projectors/stream"
)

// The hints of package stream say that a restart removes a checkpoint from which a projector cannot continue.
func TestStartRemovesAnUnusableCheckpoint(t *testing.T) {
	m := newModel(t)
	store, err := control.OpenPebble(t.TempDir(), Quiet)
	m.check(err)
	t.Cleanup(func() { m.check(store.Close()) })
	h := &host{cfg: m.cfg, log: Quiet, Stores: &stores.Stores{Journal: m.journal, Control: store}}
	id, head := m.journal.Identity(), m.journal.Head().Offset
	for name, c := range map[string]struct {
		stored  string
		dropped bool
	}{
		"usable":             {fmt.Sprintf(`{"offset": %d, "journal_id": %q}`, head, id), false},
		"of another journal": {fmt.Sprintf(`{"offset": %d, "journal_id": "other"}`, head), true},
		"after the end":      {fmt.Sprintf(`{"offset": %d, "journal_id": %q}`, head+1, id), true},
		"damaged":            {`{"offset": `, true},
	} {
		m.check(store.Put(t.Context(), streamCheckpoints+auditor, []byte(c.stored)))
		if dropped, err := h.dropUnusable(t.Context(), auditor); err != nil || dropped != c.dropped {
			t.Errorf("%s: dropped %t, %v", name, dropped, err)
		}
		if _, found, err := stream.LoadCheckpoint(t.Context(), store, auditor); err != nil || found == c.dropped {
			t.Errorf("%s: found afterwards %t, %v", name, found, err)
		}
	}
}
