package journal_test

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/store/journal"
)

// borrowed is a log that another journal closes.
type borrowed struct{ journal.Log }

func (*borrowed) Close() error { return nil }

func following(t *testing.T, log *borrowed) *journal.Journal {
	t.Helper()
	j, err := journal.OpenFollowing(t.Context(), log, journal.Known, discard())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { j.Close() })
	return j
}

func TestFollowWakesReaders(t *testing.T) {
	ctx, leader := t.Context(), open(t, t.TempDir(), journal.Config{})
	j := following(t, &borrowed{leader.engine})
	after, woken := j.Head().Offset, make(chan uint64)
	go func() {
		defer close(woken)
		if b, err := j.Next(ctx, after); err == nil {
			woken <- b.Sequence
		}
	}()
	fill(t, leader, 1, 2)
	if last, err := j.Look(ctx); err != nil || last != 3 || j.Head().Offset != after {
		t.Fatalf("Look returned %d, %v, and the head is %s", last, err, j.Head().Offset)
	}
	if _, err := j.Follow(ctx, 3); !errors.Is(err, journal.ErrNotFound) {
		t.Errorf("a batch was skipped: %v", err)
	}
	for sequence := uint64(2); sequence <= 3; sequence++ {
		if _, err := j.Follow(ctx, sequence); err != nil {
			t.Fatal(err)
		}
	}
	if got := <-woken; got != 2 || j.Head() != leader.Head() {
		t.Errorf("the reader got batch %d; the head is %+v, want %+v", got, j.Head(), leader.Head())
	}
	if _, err := j.Append(ctx, []journal.Part{journal.Transaction(3, 1)}); !errors.Is(err, journal.ErrFenced) {
		t.Errorf("a following journal has appended: %v", err)
	}
}

func TestLookFindsTheBeginning(t *testing.T) {
	ctx, leader := t.Context(), open(t, t.TempDir(), journal.Config{Retention: journal.Retention{Age: 1}})
	behind := following(t, &borrowed{leader.engine})
	fill(t, leader, 1, 5)
	j := following(t, &borrowed{leader.engine})
	if err := leader.Trim(ctx); err != nil {
		t.Fatal(err)
	}
	if _, err := j.Look(ctx); err != nil || j.First() != leader.First() || j.First() < 3 {
		t.Errorf("the journal begins with batch %d, want %d: %v", j.First(), leader.First(), err)
	}
	if _, err := behind.Look(ctx); !errors.Is(err, journal.ErrTrimmed) {
		t.Errorf("Look: %v", err)
	}
	if _, err := behind.Follow(ctx, 2); !errors.Is(err, journal.ErrTrimmed) {
		t.Errorf("Follow: %v", err)
	}
}

func TestFollowRefusesAnotherJournal(t *testing.T) {
	ctx, empty := t.Context(), segmentLog(t, t.TempDir())
	defer empty.Close()
	if _, err := journal.OpenFollowing(ctx, empty, journal.Known, discard()); !errors.Is(err, journal.ErrNotFound) {
		t.Errorf("an empty log was opened: %v", err)
	}
	leader, other := open(t, t.TempDir(), journal.Config{}), open(t, t.TempDir(), journal.Config{})
	fill(t, leader, 1, 1)
	log := &borrowed{leader.engine}
	j := following(t, log)
	log.Log = empty
	if _, err := j.Look(ctx); !errors.Is(err, journal.ErrReplaced) {
		t.Errorf("empty log: %v", err)
	}
	log.Log = other.engine
	if _, err := j.Look(ctx); !errors.Is(err, journal.ErrBehind) {
		t.Errorf("shorter log: %v", err)
	}
	fill(t, other, 1, 2)
	if _, err := j.Follow(ctx, 3); !errors.Is(err, journal.ErrReplaced) {
		t.Errorf("longer log: %v", err)
	}
}
