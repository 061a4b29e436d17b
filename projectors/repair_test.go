package projectors

import (
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

const notesView = "view: notes\nfrom: t_b.notes\nfields: {text: }\nsearch: {}"

// startRepairing starts a runner without Config.InPlace.
func (w *inPlace) startRepairing(v *views.View, epoch string, gap event.Offset) {
	w.r = w.runner(v, w.sink, func(cfg *Config) { cfg.Epoch, cfg.Gap = epoch, gap })
	w.stop, w.written = w.run(w.r), 0
}

func TestRepairAfterAGap(t *testing.T) {
	for _, text := range []string{tenantView, notesView} {
		for _, known := range []bool{true, false} { // an updater may find the gap only in the journal
			view := compileWith(t, text, notesA, notesB)
			w := newInPlace(t, view)
			_ = w.stop()
			check(t, w.mirror.DropTable(notesB.OID))
			w.commit(change{op: event.Gap, content: []byte("{}")})
			gap := w.last()
			if !known {
				gap = 0
			}
			w.startRepairing(view, "1", gap)
			eventually(t, "tokens wait", func() bool { return len(w.r.Stale().Branches) > 0 })
			w.load(notesB, textRow("1", "a", "other"), textRow("3", "c", ""))
			w.wantWrites(2)
		}
	}
}

// The tables have other numbers, and the epoch is unrelated. The sink fails for good after each number of calls.
func TestRepairAfterARestoredDump(t *testing.T) {
	for _, text := range []string{tenantView, notesView} {
		next := compileWith(t, text, notesA, notesBAgain)
		for calls, crashed := int64(0), true; crashed; calls++ {
			w := newInPlace(t, compileWith(t, text, notesA, notesB))
			_ = w.stop()
			token := w.commit(insert(unrelated, "2"))
			gap := w.last()
			var made atomic.Int64
			w.sink.script(func(string) error {
				if made.Add(1) > calls {
					return sink.Fatalf("", "killed")
				}
				return nil
			}, nil)
			w.startRepairing(next, "2", gap)
			eventually(t, "the end", func() bool {
				crashed = made.Load() > calls
				return crashed || w.r.Status().LSN >= token && len(w.r.Stale().Branches) == 0
			})
			_ = w.stop()
			w.sink.script(nil, nil)
			w.startRepairing(next, "2", gap)
			if writes := w.settle(); writes > 2 {
				t.Errorf("after %d calls: %d writes for 2 differences", calls, writes)
			}
			if live, _ := w.sink.held(); live.info.Epoch != "2" || live.info.Binding != next.Binding() {
				t.Errorf("after %d calls: %+v", calls, live.info)
			}
		}
	}
}

// Documents with later versions than the journal's would refuse the writes of a repair.
func TestRepairNeedsLaterOffsets(t *testing.T) {
	for name, change := range map[string]func(*sink.Checkpoint){
		"beyond the end":  func(cp *sink.Checkpoint) { cp.Offset += 1 << 24 },
		"another journal": func(cp *sink.Checkpoint) { cp.JournalID = "other" },
	} {
		view := compileWith(t, notesView, notesB)
		w := newInPlace(t, view)
		_ = w.stop()
		live, _ := w.sink.held()
		change(live.checkpoint)
		token := w.commit(insert(unrelated, "2"))
		w.startRepairing(view, "1", w.last())
		if w.reach(w.r, token); w.r.Status().Generation != 2 {
			t.Errorf("%s: the generation was kept", name)
		}
	}
}
