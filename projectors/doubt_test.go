package projectors

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// recover commits a recovered transaction with events, or with a note.
func (s *source) recover(note mirror.DoubtNote, events ...event.Event) pglogrepl.LSN {
	s.t.Helper()
	end := pglsn(s.lsn.Add(16))
	parts := []journal.Part{{Complete: true, Events: events}}
	parts[0].Transaction = event.Transaction{CommitLSN: end - 8, EndLSN: end, CommitTime: time.Now(), Recovered: true}
	batch := s.mirror.Begin()
	batch.Note(note)
	for i := range events {
		events[i].Transaction, events[i].Ordinal = &parts[0].Transaction, uint32(i)
		check(s.t, batch.Apply(&events[i]))
	}
	offset, err := s.journal.Append(s.t.Context(), parts)
	check(s.t, err)
	check(s.t, batch.Commit(offset, end, true))
	return end
}

func TestDoubtHoldsTheWatermark(t *testing.T) {
	view := compile(t, "view: notes\nfrom: t_a.notes\nfields: {text: }\nsearch: {}")
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	s.run(r)
	s.reach(r, s.commit(insert(notesA, "1", "a", "x"), insert(notesA, "2", "b", "x")))
	following(t, r)
	note := mirror.DoubtNote{Tables: []uint32{notesA.OID}, Open: true, Why: "rewritten", Columns: []int16{3}}
	before := s.reach(r, s.recover(note)) // the view does not use that column
	written := r.Status().Documents

	note.Columns = []int16{2, 3}
	s.recover(note)
	gap, err := event.NewGap(event.GapInfo{Table: notesA.QualifiedName(), OID: notesA.OID})
	check(t, err)
	s.recover(mirror.DoubtNote{}, gap,
		event.Event{Op: event.Update, Schema: notesA, Before: textRow("1", "a", "x"), BeforeComplete: true, After: textRow("1", "A", "x")},
		event.Event{Op: event.Update, Schema: notesA, Before: textRow("2", "b", "x"), BeforeComplete: true, After: textRow("2", "b", "y")})
	eventually(t, "the checkpoint follows", func() bool { return r.Status().Generations[0].Offset == s.mirror.Position() })
	got := r.Status()
	if got.LSN != before.LSN || got.State != StateRunning || !strings.Contains(fmt.Sprint(got.Warnings), "t_a.notes is compared") {
		t.Errorf("in doubt since %s: %+v", before.LSN, got)
	}
	if _, err := r.Compose(t.Context(), []string{"1"}); !errors.Is(err, ErrMirrorNotReady) {
		t.Errorf("read from the mirror: %v", err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if r.generations.waitForLoad(ended, r.generations.wanted.Load(), nil) == nil {
		t.Error("a build does not wait")
	}

	s.reach(r, s.recover(mirror.DoubtNote{Tables: note.Tables}))
	wantDocuments(t, sink, s.documents(view))
	if got := r.Status(); got.Generation != 1 || got.Documents != written+1 || got.State != StateRunning {
		t.Errorf("want one more document than %d: %+v", written, got)
	}
}

// withPreparation is a sink in memory that calls a function before it promotes the second generation.
type withPreparation struct {
	*memory
	prepare func()
}

func (w *withPreparation) Prepare(_ context.Context, number int) error {
	if number == 2 {
		w.prepare()
	}
	return nil
}

// The doubt never ends, like that of a dropped table.
func TestDoubtAfterABuild(t *testing.T) {
	for _, inHandover := range []bool{false, true} {
		view := compile(t, "view: notes\nfrom: t_a.notes\nfields: {text: }\nsearch: {}")
		built, proceed := make(chan struct{}), make(chan struct{})
		s, sink := newSource(t, view), &withPreparation{newMemory(), func() { close(built); <-proceed }}
		r := s.runner(view, sink)
		s.run(r)
		s.reach(r, s.commit(insert(notesA, "1", "a", "")))
		following(t, r)
		ctx, cancel := context.WithCancel(t.Context())
		result := make(chan error, 1)
		go func() { result <- r.Rebuild(ctx, nil) }()
		<-built
		release := proceed
		if inHandover { // a write keeps the live updater from taking the generation
			writing := make(chan struct{})
			release = make(chan struct{})
			block := sync.OnceFunc(func() { close(writing); <-release })
			sink.script(func(operation string) error {
				if operation == "write" {
					block()
				}
				return nil
			}, nil)
			s.commit(insert(notesA, "2", "b", ""))
			<-writing
			close(proceed)
			eventually(t, "the handover", func() bool { _, step := r.projector.status.change.at(); return step == StepHandingOver })
		}
		s.recover(mirror.DoubtNote{Tables: []uint32{notesA.OID}, Open: true, Why: "rewritten"})
		close(release)
		follows := func(number int) {
			s.commit(insert(notesA, fmt.Sprint(10+number), "c", ""))
			eventually(t, fmt.Sprint("a checkpoint of generation ", number), func() bool {
				g, _ := r.generations.inventory.get(number)
				return g.cp.Offset == s.mirror.Position()
			})
		}
		if follows(2); !inHandover {
			follows(1)
		}
		cancel()
		eventually(t, "the end of the rebuild", func() bool { return len(result) > 0 })
		if err := <-result; !errors.Is(err, context.Canceled) {
			t.Errorf("the rebuild returns %v", err)
		}
	}
}
