package stream

import (
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// Readers share a batch that is not in the journal's memory, but not one from before an erasure.
func TestSharedBatches(t *testing.T) {
	j := newWorld(t, journal.Config{}).journal
	_, err := j.Append(t.Context(), []journal.Part{{
		Complete: true, XID: 1, CommitLSN: 100, EndLSN: 150, Events: []event.Event{{Op: event.Message, Prefix: "test"}},
	}})
	must(t, err)
	var shared SharedBatches
	read := func() *journal.Batch {
		batch, err := shared.next(t.Context(), j, 0)
		must(t, err)
		return batch
	}
	before := read()
	j.Forget()
	if first, second := read(), read(); first == before || first != second {
		t.Errorf("batch %p before the erasure, %p and %p after it", before, first, second)
	}
}
