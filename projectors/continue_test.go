package projectors

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

var notesA, notesB, notesC, notesBAgain = notes(7, "t_a"), notes(8, "t_b"), notes(9, "t_c"), notes(10, "t_b")

func notes(id uint32, tenant string) *row.Schema {
	s := table(id, 100+id, "notes", []int{0}, "id", "text", "unused")
	s.Namespace = tenant
	for i := range s.Columns {
		s.Columns[i].Number = int16(i + 1)
	}
	return s
}

const tenantView = "view: notes\nschemas: {like: t_*}\nfrom: notes\nfields: {text: }\nsearch: {}"

func compileWith(t *testing.T, text string, tables ...*row.Schema) *views.View {
	t.Helper()
	definitions, err := views.Parse("test.yaml", []byte(text))
	check(t, err)
	compiled, err := views.Compile(definitions, tables)
	check(t, err)
	return compiled[0]
}

// continuing is a sink in memory that all definitions fit.
type continuing struct{ *memory }

func (continuing) Fits(sink.Store) bool { return true }

// inPlace is a runner with Config.InPlace. Each tenant begins with two rows; notesBAgain differs from notesB in two.
type inPlace struct {
	*source
	r       *Runner
	sink    continuing
	stop    func() error
	known   []*views.View
	written uint64
}

func newInPlace(t *testing.T, v *views.View) *inPlace {
	w := &inPlace{source: newSource(t, v), sink: continuing{newMemory()}}
	for _, table := range []*row.Schema{notesA, notesB, notesC} {
		w.commit(insert(table, "1", "a", ""), insert(table, "2", "b", ""))
	}
	w.commit(insert(notesBAgain, "1", "a", ""), insert(notesBAgain, "3", "c", ""))
	w.start(v)
	w.settle()
	return w
}

func (w *inPlace) start(v *views.View) {
	w.known, w.written = append(w.known, v), 0
	known := w.known
	w.r = w.runner(v, w.sink, func(cfg *Config) {
		cfg.InPlace = true
		cfg.Compile = func(_ context.Context, info sink.Info) (Definition, error) {
			i := slices.IndexFunc(known, func(v *views.View) bool { return v.Hash() == info.Hash && v.Binding() == info.Binding })
			return Definition{View: known[i], Store: w.sink}, nil
		}
	})
	w.stop = w.run(w.r)
	eventually(w.t, "following", func() bool { return w.r.projector.mailbox.stage.Load().ctx != nil })
}

func (w *inPlace) continueWith(v *views.View) error {
	w.known = append(w.known, v)
	return w.r.Redefine(w.t.Context(), Definition{View: v, Store: w.sink}, nil)
}

// settle waits until the first generation is right, and returns the number of writes since the last call.
func (w *inPlace) settle() uint64 {
	w.t.Helper()
	w.reach(w.r, w.commit(insert(unrelated, "1")))
	eventually(w.t, "no tenant is stale", func() bool { return len(w.r.Stale().Branches) == 0 })
	wantDocuments(w.t, w.sink.memory, w.documents(w.r.Definition().View))
	s, before := w.r.Status(), w.written
	if w.written = s.Documents + s.Deletes; s.Generation != 1 {
		w.t.Fatalf("generation %d is live", s.Generation)
	}
	return w.written - before
}

func (w *inPlace) wantWrites(want uint64) {
	w.t.Helper()
	if got := w.settle(); got != want {
		w.t.Errorf("%d writes, want %d", got, want)
	}
}

func (w *inPlace) wantStale(want string) {
	w.t.Helper()
	if got := fmt.Sprintf("{%v %v}", w.r.Stale().Branches, w.r.Stale().Foreign); got != want {
		w.t.Errorf("stale: %s, want %s", got, want)
	}
}

func TestContinueWithOtherTenants(t *testing.T) {
	w := newInPlace(t, compileWith(t, tenantView, notesA, notesB))
	check(t, w.mirror.DropTable(notesC.OID))
	check(t, w.continueWith(compileWith(t, tenantView, notesA, notesB, notesC)))
	w.reach(w.r, w.commit(insert(notesA, "3", "while another tenant loads", "")))
	w.wantStale("{[t_c] []}")
	w.load(notesC, textRow("1", "new", ""))
	w.wantWrites(2)

	w.r.Pause([]string{"replaced"}, "")
	eventually(t, "paused", func() bool { state, _ := w.r.projector.status.get(); return state == StatePaused })
	check(t, w.continueWith(compileWith(t, tenantView, notesA, notesBAgain, notesC)))
	w.wantStale("{[t_b] [t_b]}")
	w.r.Resume()
	w.wantWrites(2)

	w.sink.script(nil, func(views.Document) error { return sink.Permanentf("refused") })
	w.reach(w.r, w.commit(insert(notesC, "2", "parked", "")))
	w.sink.script(nil, nil)
	check(t, w.mirror.DropTable(notesC.OID))
	check(t, w.continueWith(compileWith(t, tenantView, notesA, notesBAgain)))
	w.wantWrites(2)
	if s := w.r.Status(); s.Parked != 0 || s.Pending != "" || !s.Generations[0].Current {
		t.Errorf("status: %+v", s)
	}

	check(t, w.continueWith(compileWith(t, tenantView+"\nwhere: doc.text != 'a'", notesA, notesBAgain)))
	if got := w.r.Status().Generation; got != 2 {
		t.Errorf("another text continues in generation %d", got)
	}
}

func TestContinueAfterAPausedTenant(t *testing.T) {
	view := compileWith(t, tenantView, notesA, notesB)
	w := newInPlace(t, view)
	w.r.PauseBranches(map[string]string{"t_b": "a column is gone"})
	w.reach(w.r, w.commit(update(notesB, "1", "later", ""), truncate(notesA), remove(notesB, "2")))
	wantDocuments(t, w.sink.memory, map[string]string{"t_b:1": `{"text":"a"}`, "t_b:2": `{"text":"b"}`})
	w.wantStale("{[t_b] []}")
	if w.r.Stale().Earliest(func(name string) bool { return name == "t_b" }).IsZero() {
		t.Error("the paused tenant counts as current")
	}
	_, paused := w.r.Compose(t.Context(), []string{"t_b:1"})
	if _, other := w.r.Compose(t.Context(), []string{"t_a:1"}); paused == nil || other != nil {
		t.Errorf("reads from the mirror: %v, and of the other tenant %v", paused, other)
	}
	_ = w.stop()
	w.start(view)
	w.wantWrites(2)
}

func TestContinueAfterALoad(t *testing.T) {
	for text, stale := range map[string]string{tenantView: "t_b", "view: notes\nfrom: t_b.notes\nfields: {text: }\nsearch: {}": ""} {
		w := newInPlace(t, compileWith(t, text, notesA, notesB))
		check(t, w.mirror.DropTable(notesB.OID))
		token := w.commit(insert(unrelated, "2"))
		eventually(t, "a round", func() bool { return w.r.Status().LagEvents == 0 })
		if stale != "" {
			w.reach(w.r, token)
		} else if s := w.r.Status(); s.LSN >= token || s.State != StateWaiting {
			t.Errorf("during the load: %+v", s)
		}
		w.load(notesB, textRow("1", "a", "other"), textRow("2", "B", ""))
		w.wantWrites(1)
	}
}

// The sink fails for good after each number of calls, and another runner begins with the earlier definition.
func TestContinueAfterACrash(t *testing.T) {
	old, next := compileWith(t, tenantView, notesA, notesB), compileWith(t, tenantView, notesBAgain, notesC)
	for calls, crashed := int64(0), true; crashed; calls++ {
		w := newInPlace(t, old)
		var made atomic.Int64
		w.sink.script(func(string) error {
			if made.Add(1) > calls {
				return sink.Fatalf("", "killed")
			}
			return nil
		}, nil)
		go func(r *Runner) { _ = r.Redefine(t.Context(), Definition{View: next, Store: w.sink}, nil) }(w.r)
		eventually(t, "the end", func() bool {
			crashed = made.Load() > calls
			return crashed || w.r.Definition().View == next && len(w.r.Stale().Branches) == 0
		})
		_ = w.stop()
		w.sink.script(nil, nil)
		w.known = append(w.known, next)
		w.start(old)
		w.settle()
		check(t, w.continueWith(next))
		w.settle()
	}
}
