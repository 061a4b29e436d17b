package live

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
)

// adas returns a document of a first read of ownedBy("ada").
func adas(id, note string, version event.Offset) Document {
	return Document{ID: id, Version: version, Body: []byte(visible("ada", note))}
}

func TestDocumentsEnterAndLeave(t *testing.T) {
	inWorld(t, Config{}, func(_ *testing.T, w *world) {
		s := w.follow(ownedBy("ada"), adas("1", "a", 1), adas("2", "a", 1))
		w.round("1", order("bea", "a", ""), "2", "", "3", order("ada", "a", ""), "4", "")
		w.want(s, "+3 -1 -2 @2")
		w.round("5", order("ada", "a", ""), "3", order("ada", "b", ""))
		w.round("5", "", "3", order("ada", "a", ""))
		w.want(s, "@4") // the client has that result already
	})
}

func TestHiddenChangesWakeNobody(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		s := w.follow(ownedBy("ada"), adas("1", "a", 1))
		before := w.hubs.Stats().Bytes
		w.round("1", order("ada", "a", "new"), "2", order("bea", "a", ""), "3", "")
		synctest.Wait()
		if after := w.hubs.Stats().Bytes; len(s.Ready()) > 0 || after != before {
			t.Errorf("ready: %d; %d bytes, then %d", len(s.Ready()), before, after)
		}
		w.want(s, "@2")
	})
}

func TestRunningRoundDoesNotChangeTheLastBatch(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		s := w.follow(ownedBy("ada"))
		w.round("1", order("ada", "released", ""))
		w.write("1", order("ada", "running", ""), w.commit())
		w.reach(2) // as after a repair while the round has stalled
		if b := w.want(s, "+1 @2"); string(b.Puts[0].Body) != visible("ada", "released") {
			t.Errorf("body %s", b.Puts[0].Body)
		}
		w.reach(3)
		w.want(s, "+1 @3")
	})
}

func TestRepairsAreReleasedAtOnce(t *testing.T) {
	inWorld(t, Config{}, func(_ *testing.T, w *world) {
		w.round()
		s := w.follow(ownedBy("ada"), adas("damaged", "x", 2), adas("edited", "x", 3), adas("parked", "x", 1), adas("sound", "x", 2))
		repaired := order("ada", "a", "")
		w.write("damaged", repaired, 2)
		w.write("redriven", repaired, 2)
		w.notify(func(o projectors.Observer) { o.Wrote("edited", []byte(repaired), 2, 9) })
		w.write("parked", "", 1)
		w.write("sound", "", 1) // the sink ignores this withdrawal
		w.reach(2)
		w.want(s, "+damaged +edited +redriven -parked @2")
	})
}

func TestWritesDuringTheFirstRead(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		b, err := w.subscribe(ownedBy("ada")).Begin(t.Context(), 0, func(ctx context.Context, after mirror.Progress, add func(Document) error) error {
			w.write("repaired", order("ada", "right", ""), 1)
			w.write("orphan", "", 1)
			w.round("deleted", "", "moved", order("bea", "a", ""), "new", order("ada", "a", ""))
			synctest.Wait()
			return reads(adas("repaired", "wrong", 1), adas("orphan", "a", 1), adas("deleted", "a", 1), adas("moved", "a", 1))(ctx, after, add)
		})
		if err != nil || text(b) != "[new repaired] +new +repaired @2" || string(b.Puts[1].Body) != visible("ada", "right") {
			t.Errorf("%s %+v: %v", text(b), b.Puts, err)
		}
	})
}

// The read has found document 1 deleted at offset 3. The round to offset 2 must not bring it back.
func TestFirstReadThatIsNewerThanTheWatermark(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		done := begin(w.subscribe(ownedBy("ada")), 0, func(_ context.Context, _ mirror.Progress, add func(Document) error) error {
			w.commit()
			return add(adas("2", "newer", w.commit()))
		})
		synctest.Wait()
		w.write("1", order("ada", "a", ""), 2)
		w.write("2", order("ada", "older", ""), 2)
		w.reach(2)
		if synctest.Wait(); len(done) > 0 {
			t.Fatalf("first result %s", text((<-done).Batch))
		}
		w.write("1", "", 3)
		w.reach(3)
		if o := <-done; text(o.Batch) != "[2] +2 @3" || string(o.Puts[0].Body) != visible("ada", "newer") {
			t.Errorf("%s %+v: %v", text(o.Batch), o.Puts, o.err)
		}
	})
}

func TestFirstReadWaitsForTheRunningRound(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		w.write("1", order("ada", "a", ""), w.commit())
		done := begin(w.subscribe(ownedBy("ada")), 0, func(_ context.Context, after mirror.Progress, add func(Document) error) error {
			if after.Offset < 2 { // a search does not show the write yet
				return nil
			}
			return add(adas("1", "a", 2))
		})
		synctest.Wait()
		w.reach(2)
		if o := <-done; text(o.Batch) != "[1] +1 @2" {
			t.Errorf("%s: %v", text(o.Batch), o.err)
		}
	})
}

func TestResumption(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		done := begin(w.subscribe(ownedBy("ada")), 2, reads(adas("old", "a", 1), adas("repaired", "a", 2)))
		if synctest.Wait(); len(done) > 0 {
			t.Fatal("the first result is older than the client's")
		}
		w.round()
		if o := <-done; text(o.Batch) != "[old repaired] +repaired @2" {
			t.Errorf("%s: %v", text(o.Batch), o.err)
		}
	})
}

func TestBeginFails(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		down := errors.New("sink is down")
		s := w.subscribe(everything())
		if o := <-begin(s, 0, func(context.Context, mirror.Progress, func(Document) error) error { return down }); !errors.Is(o.err, down) {
			t.Errorf("a failed read: %v", o.err)
		}
		w.wantEnd(s, down)

		w.commit() // the projector has stalled
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(down)
		if _, err := w.subscribe(everything()).Begin(ctx, 0, reads()); !errors.Is(err, down) || w.hubs.Stats().Subscriptions != 0 {
			t.Errorf("a cancelled wait: %v, %+v", err, w.hubs.Stats())
		}
	})
}

func TestInterruption(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		promoted := errors.New("promoted")
		s := w.follow(everything())
		w.commit()
		waiting := begin(w.subscribe(everything()), 0, reads())
		w.interrupt(promoted)
		w.reach(2)
		next := w.follow(everything()) // even before the old hub has noticed
		w.wantEnd(s, ErrInterrupted)
		if o := <-waiting; !errors.Is(o.err, promoted) {
			t.Errorf("Begin: %v", o.err)
		}
		w.round("1", order("ada", "a", ""))
		w.want(next, "+1 @3")

		next.Close()
		w.refusal = projectors.ErrNotRunning
		if _, err := w.hubs.Subscribe(w.fakeSource, everything()); !errors.Is(err, ErrInterrupted) || !errors.Is(err, w.refusal) {
			t.Errorf("Subscribe: %v", err)
		}
	})
}

func TestEndDiscardsChanges(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		revoked := errors.New("revoked")
		s, other := w.follow(everything()), w.follow(everything())
		w.round("1", order("ada", "a", ""))
		synctest.Wait()
		s.End(revoked)
		s.Close()
		w.wantEnd(s, revoked)
		w.hubs.Close()
		w.wantEnd(other, ErrClosed)
		if _, err := w.hubs.Subscribe(w.fakeSource, everything()); !errors.Is(err, ErrClosed) {
			t.Errorf("Subscribe after Close: %v", err)
		}
	})
}
