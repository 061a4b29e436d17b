package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
)

// entries returns the number of index entries of all indexes.
func entries(t *testing.T, m *Mirror) int {
	t.Helper()
	it, err := m.db.Iterate([]byte{byte(spaceIndex)}, []byte{byte(spaceIndex) + 1})
	must(t, err)
	n := 0
	for it.First(); it.Valid(); it.Next() {
		n++
	}
	must(t, it.Close())
	return n
}

func TestIndexesAreBuiltDroppedAndLeaveOutNull(t *testing.T) {
	m, _, s := orders(t)
	commit(t, m, 1, insert(s, 10, "1", "7", "x"), insert(s, 10, "2", null, "x"), insert(s, 10, "3", "7", null))
	both := Index{OID: 1, Columns: []string{"note", "customer"}}
	var done []int64
	must(t, m.EnsureIndexes(t.Context(), []Index{both, byCustomer, both}, func(_ uint32, rows int64, finished bool) {
		if finished {
			done = append(done, rows)
		}
	}))
	if len(done) != 1 || done[0] != 3 {
		t.Errorf("progress %v, want one scan of 3 rows: the other index was there", done)
	}
	want(t, "one column", lookup(t, m, byCustomer, "7"), []string{`"1"`, `"3"`})
	want(t, "two columns", lookup(t, m, both, "x", "7"), []string{`"1"`})
	if n := entries(t, m); n != 3 {
		t.Errorf("%d entries, want 3: a null has none", n)
	}
	must(t, m.EnsureIndexes(t.Context(), []Index{both}))
	if n := entries(t, m); n != 1 {
		t.Errorf("%d entries, want 1", n)
	}
	commit(t, m, 2, insert(s, 20, "4", "7", "x"))
	want(t, "after the drop", lookup(t, m, both, "x", "7"), []string{`"1"`, `"4"`})
	must(t, m.EnsureIndexes(t.Context(), nil))
	if n := entries(t, m); n != 0 {
		t.Errorf("%d entries, want none", n)
	}
	if err := m.EnsureIndexes(t.Context(), []Index{{OID: 1}}); err == nil {
		t.Error("an index of no columns was declared")
	}
}

func TestInterruptedBuildBeginsAnew(t *testing.T) {
	m, _, s := orders(t)
	must(t, m.EnsureIndexes(t.Context(), nil))
	long := strings.Repeat("v", 1000) // two or more batches of entries
	var events []*event.Event
	for i := range 10_000 {
		events = append(events, insert(s, 10, fmt.Sprint(i), long, "x"))
	}
	commit(t, m, 1, events...)
	ctx, cancel := context.WithCancel(t.Context())
	m.cfg.bulkBytes = 1 << 20
	err := m.EnsureIndexes(ctx, []Index{byCustomer}, func(uint32, int64, bool) {
		if entries(t, m) > 0 {
			cancel()
		}
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want it interrupted", err)
	}
	if n := entries(t, m); n == 0 || n == len(events) {
		t.Fatalf("%d entries: not interrupted half way", n)
	}
	if left, err := os.ReadDir(m.filesDir); err != nil || len(left) > 0 {
		t.Errorf("files are left: %v, %v", left, err)
	}
	snap := snapshot(t, m)
	if err := snap.LookupKeys(byCustomer, keyOf(long), nil); !errors.Is(err, ErrNoIndex) {
		t.Errorf("half an index was used: %v", err)
	}
	must(t, snap.Close())
	commit(t, m, 2, update(s, 20, "0", "moved", "x"), remove(s, 20, "1")) // while it lies half built
	must(t, m.EnsureIndexes(t.Context(), []Index{byCustomer}))
	if got := len(lookup(t, m, byCustomer, long)); got != len(events)-2 {
		t.Errorf("%d keys, want %d", got, len(events)-2)
	}
	want(t, "moved", lookup(t, m, byCustomer, "moved"), []string{`"0"`})
	if n := entries(t, m); n != len(events)-1 {
		t.Errorf("%d entries, want %d", n, len(events)-1)
	}
}

// Rows are changed after the scan has read them, and between the files of their entries.
func TestEntriesOfRowsThatChangeDuringABuildAreCorrected(t *testing.T) {
	for _, truncates := range []bool{false, true} {
		m, _, s := orders(t)
		m.cfg.bulkBytes, m.cfg.bulkBytesMin = 8<<10, 1
		var events []*event.Event
		for i := range 1000 {
			events = append(events, insert(s, 10, fmt.Sprint(i), fmt.Sprint(i*7%100), "old"))
		}
		commit(t, m, 1, events...)
		step := 0
		must(t, m.EnsureIndexes(t.Context(), []Index{withNote, byLowerNote}, func(uint32, int64, bool) {
			step++
			events := []*event.Event{remove(s, lsn(10+step), fmt.Sprint(step))}
			for i := 100 + step; i < 1000; i += 3 {
				events = append(events, update(s, lsn(10+step), fmt.Sprint(i), fmt.Sprint(i*7%100+i%2), fmt.Sprint("New ", step)))
			}
			if truncates {
				events = []*event.Event{truncate(s, lsn(10+step)), insert(s, lsn(10+step), "1", "7", "new")}
			}
			commit(t, m, event.Offset(1+step), events...)
		}))
		snap := snapshot(t, m)
		for _, ix := range []Index{withNote, byLowerNote} {
			if right, err := snap.CheckIndex(t.Context(), ix); !right || err != nil || step < 5 {
				t.Errorf("index %v after %d steps, truncated: %t, is right: %t, %v", ix, step, truncates, right, err)
			}
		}
		must(t, snap.Close())
	}
}
