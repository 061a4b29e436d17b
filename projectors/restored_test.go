package projectors

import (
	"testing"

	"github.com/lanternist/lanternist/event"
)

// A restored journal gives the offsets of its lost events to new ones. The generation from before the restore does not
// show those, and neither does its successor until it has applied them.
func TestRestoredJournalUsesOffsetsAgain(t *testing.T) {
	for name, lost := range map[string]event.Offset{"beyond the end": 1 << 24, "passed again": 0} {
		t.Run(name, func(t *testing.T) {
			view := compile(t, orderView)
			s, sink := newSource(t, view), newMemory()
			r := s.runner(view, sink)
			stop := s.run(r)
			s.reach(r, s.commit(insert(orders, "1", "1", "new")))
			_ = stop()
			s.commit(insert(unrelated, "1"))
			gap := s.last()
			s.commit(insert(orders, "2", "1", "new"))
			live, _ := sink.held()
			live.checkpoint.Offset = s.last() + lost

			creating := hold(sink, "create")
			r = s.runner(view, sink, func(cfg *Config) { cfg.Gap = gap })
			s.run(r)
			<-creating.reached
			if mark, _ := r.Watermark(); mark.Offset != 0 || mark.LSN != live.checkpoint.LSN {
				t.Errorf("the old generation has the watermark %v, want no offset and %s", mark, live.checkpoint.LSN)
			}
			close(creating.open)
			if mark := s.reach(r, s.commit(insert(orders, "3", "1", "new"))); mark.Offset != s.last() {
				t.Errorf("the new generation has the offset %s, want %s", mark.Offset, s.last())
			}
			wantDocuments(t, sink, s.documents(view))
		})
	}
}

// A generation that has passed a gap continues.
func TestGenerationAfterAGapContinues(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	s.commit(insert(orders, "1", "1", "new"))
	gap := s.last()
	for _, id := range []string{"2", "3"} {
		r := s.runner(view, sink, func(cfg *Config) { cfg.Gap = gap })
		stop := s.run(r)
		s.reach(r, s.commit(insert(orders, id, "1", "new")))
		if got := r.Status().Generation; got != 1 {
			t.Errorf("generation %d, want 1", got)
		}
		_ = stop()
	}
}
