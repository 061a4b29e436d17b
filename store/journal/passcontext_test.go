package journal_test

import (
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// TestContextGoesOnWithTheTransaction: the context from one batch is known in later ones of the same transaction, also
// when the journal was opened again in between. Other transactions do not get it.
func TestContextGoesOnWithTheTransaction(t *testing.T) {
	dir := t.TempDir()
	j := open(t, dir, journal.Config{})
	add := func(p journal.Part, contexts ...string) {
		t.Helper()
		for _, content := range contexts {
			ordinal := p.First + uint32(len(p.Events))
			p.Events = append(p.Events, event.Event{Op: event.Message, Ordinal: ordinal, Prefix: event.ContextPrefix, Content: []byte(content)})
		}
		if _, err := j.Append(t.Context(), []journal.Part{p}); err != nil {
			t.Fatal(err)
		}
	}
	add(journal.PartOf(1, 0, 2, false))
	add(journal.PartOf(1, 2, 2, false), `{"correlation_id":"a"}`)
	add(journal.PartOf(1, 5, 2, false))
	j = cold(t, j, dir, journal.Config{})
	add(journal.PartOf(1, 7, 2, false), `{"user_id":7}`)
	add(journal.PartOf(1, 10, 0, true))
	add(journal.PartOf(2, 0, 1, true))
	want := []string{"", `{"correlation_id":"a"}`, `{"correlation_id":"a"}`, `{"correlation_id":"a","user_id":7}`, `{"correlation_id":"a","user_id":7}`, ""}
	check := func() {
		t.Helper()
		last := j.Head().Offset.Sequence()
		for i, context := range want {
			b, err := j.Read(t.Context(), last-uint64(len(want)-1-i))
			if err != nil {
				t.Fatal(err)
			}
			if got := string(b.Parts[0].Context); got != context {
				t.Errorf("part %d says %s, want %s", i, got, context)
			}
			if count := b.Parts[0].Count; count != 0 != (i == len(want)-1) {
				t.Errorf("part %d has a transaction of %d changes", i, count)
			}
		}
	}
	check()
	j = cold(t, j, dir, journal.Config{})
	check()
}
