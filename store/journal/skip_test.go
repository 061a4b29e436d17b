package journal_test

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/store/journal"
)

func TestSkip(t *testing.T) {
	for _, complete := range []bool{true, false} {
		dir := t.TempDir()
		j := open(t, dir, journal.Config{})
		last := journal.Transaction(1, 2)
		last.Complete = complete
		if _, err := j.Append(t.Context(), []journal.Part{last}); err != nil {
			t.Fatal(err)
		}
		if err := journal.Skip(t.Context(), j.Journal, 20); err != nil {
			t.Fatal(err)
		}
		fill(t, j, 2, 2)
		j = cold(t, j, dir, journal.Config{})
		for sequence := uint64(2); sequence <= 21; sequence++ {
			b, err := j.Read(t.Context(), sequence)
			if err != nil || (b.Len() == 2) != (sequence == 2 || sequence == 21) {
				t.Fatalf("complete %v: batch %d is %+v: %v", complete, sequence, b, err)
			}
		}
	}
}

// pagedLog counts its requests.
type pagedLog struct {
	journal.Log
	requests int
}

func (l *pagedLog) Read(ctx context.Context, sequence uint64) ([]byte, error) {
	l.requests++
	return l.Log.Read(ctx, sequence)
}

func (l *pagedLog) ReadMany(ctx context.Context, from uint64) (entries [][]byte, err error) {
	l.requests++
	_, last, err := l.Bounds(ctx)
	for at := from; at <= min(last, from+49) && err == nil; at++ {
		var entry []byte
		entry, err = l.Log.Read(ctx, at)
		entries = append(entries, entry)
	}
	return entries, err
}

func TestSkippedBatchesAreReadInPages(t *testing.T) {
	log := &pagedLog{Log: segmentLog(t, t.TempDir())}
	j, err := journal.Open(t.Context(), log, journal.Known, journal.Config{}, discard())
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	if err := journal.Skip(t.Context(), j, 200); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		for sequence := uint64(2); sequence <= 200; sequence++ {
			b, err := j.Read(t.Context(), sequence)
			if err != nil || b.Sequence != sequence || b.Parts[0].Complete != (sequence == 200) {
				t.Fatalf("batch %d is %+v: %v", sequence, b, err)
			}
		}
	}
	if log.requests > 20 {
		t.Errorf("three readers have made %d requests for four pages", log.requests)
	}
}
