package ingest

import (
	"testing"

	"github.com/jackc/pglogrepl"
	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// TestSplitKeepsEverythingInOrder divides random parts and puts them together again.
func TestSplitKeepsEverythingInOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var parts []journal.Part
		var txs []cdc.Transaction
		for i, n := range rapid.SliceOfN(rapid.IntRange(0, 12), 1, 6).Draw(t, "events of transactions") {
			first := uint32(0)
			if i == 0 {
				first = rapid.Uint32Range(0, 5).Draw(t, "first ordinal")
			}
			left := uint32(0)
			part := journal.Part{XID: uint32(i + 1), CommitLSN: pglogrepl.LSN(i + 1), EndLSN: 7, First: first, Complete: true}
			for k := range n {
				size := rapid.IntRange(0, 300).Draw(t, "size")
				if k > 0 && rapid.IntRange(0, 3).Draw(t, "left out") == 0 {
					left++
				}
				part.Events = append(part.Events, event.Event{Ordinal: first + uint32(k) + left, After: row.Row(make([]byte, size))})
				for range rapid.IntRange(0, 2).Draw(t, "derived") {
					part.Events = append(part.Events, event.Event{Ordinal: first + uint32(k) + left, Derived: true, After: row.Row(make([]byte, size))})
				}
			}
			parts = append(parts, part)
			tx := cdc.Transaction{Transaction: part.Transaction, First: first}
			for k := range uint32(n) + left + rapid.Uint32Range(0, 3).Draw(t, "left out at the end") {
				tx.Changes = append(tx.Changes, cdc.Change{Place: event.LogPlace{LSN: 1, Nth: first + k}})
			}
			txs = append(txs, tx)
		}
		last := &parts[len(parts)-1]
		if last.Complete = rapid.Bool().Draw(t, "last is complete"); !last.Complete {
			last.EndLSN = 0
		}
		most := rapid.IntRange(1, 1000).Draw(t, "most bytes")

		var joined []journal.Part
		batches := split(parts, most)
		for b, batch := range batches {
			if open := &batch[len(batch)-1]; !open.Complete && len(txs[open.XID-1].Changes) > 0 {
				read, tx := through(txs, batches, b).Nth, &txs[open.XID-1]
				switch {
				case b+1 < len(batches) && read+1 != batches[b+1][0].First:
					t.Fatalf("read through change %d, the next part begins with change %d", read, batches[b+1][0].First)
				case b+1 == len(batches) && read+1 != tx.First+uint32(len(tx.Changes)):
					t.Fatalf("read through change %d of %d", read, len(tx.Changes))
				}
			}
			size, count := 0, 0 // count: an event and those derived from it are one
			for i, p := range batch {
				for k := range p.Events {
					size += journal.EncodedEventSize(&p.Events[k])
					if !p.Events[k].Derived {
						count++
					} else if k == 0 {
						t.Fatal("an event is cut off from what it is derived of")
					}
				}
				if !p.Complete && i < len(batch)-1 {
					t.Fatal("a transaction that goes on is not the last of its batch")
				}
				if n := len(joined); n > 0 && joined[n-1].XID == p.XID {
					before := &joined[n-1]
					if before.Complete || before.EndLSN != 0 {
						t.Fatal("a transaction goes on after its end")
					}
					if last := before.Events[len(before.Events)-1].Ordinal; p.First <= last || p.First > p.Events[0].Ordinal {
						t.Fatalf("part begins at %d with change %d, the one before ends with change %d", p.First, p.Events[0].Ordinal, last)
					}
					before.Events = append(append([]event.Event(nil), before.Events...), p.Events...)
					before.Complete, before.EndLSN = p.Complete, p.EndLSN
					continue
				}
				joined = append(joined, p)
			}
			if size > most && count > 1 {
				t.Fatalf("batch of %d bytes and %d events, at most %d bytes", size, count, most)
			}
		}
		if len(joined) != len(parts) {
			t.Fatalf("%d transactions, want %d", len(joined), len(parts))
		}
		for i, p := range joined {
			if p.Complete != parts[i].Complete || p.EndLSN != parts[i].EndLSN || p.First != parts[i].First || len(p.Events) != len(parts[i].Events) {
				t.Fatalf("transaction %d: %+v, want %+v", i, p, parts[i])
			}
			for k := range p.Events {
				if p.Events[k].Ordinal != parts[i].Events[k].Ordinal {
					t.Fatalf("transaction %d: event %d has ordinal %d", i, k, p.Events[k].Ordinal)
				}
			}
		}
	})
}

func TestSplitByCount(t *testing.T) {
	part := journal.Part{Complete: true, Events: make([]event.Event, event.MaxBatchEvents+1)}
	batches := split([]journal.Part{part}, 1<<30)
	if len(batches) != 2 || len(batches[0][0].Events) != event.MaxBatchEvents || len(batches[1][0].Events) != 1 {
		t.Errorf("%d batches", len(batches))
	}
}
