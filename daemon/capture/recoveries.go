package capture

import (
	"context"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// This file stores the last gaps of the source, and what the daemon has found after each.
//
// Package capture adds an entry when it has written a gap. A RecoveryTracker completes the entry from the journal, so
// its figures are exact after a crash and on a new leader. The comparisons themselves are left to package ingest.

const (
	listKey    = "recoveries"
	listFormat = 1
	// maxEntries and maxTables keep the list below the 1 MiB that NATS accepts by default.
	maxEntries = 20
	maxTables  = 100
)

// StoredRecovery is a stored recovery.
type StoredRecovery struct {
	wire.Recovery
	Journal string       `json:"journal"` // its identity
	Offset  event.Offset `json:"offset"`  // of the gap
	Counted event.Offset `json:"counted"` // the differences up to here are counted
	// WentBack reports that the source may lack transactions that the journal has before the gap. They are those from
	// LostFrom on, or unknown ones if that is 0.
	WentBack bool          `json:"went_back,omitempty"`
	LostFrom pglogrepl.LSN `json:"lost_from,omitempty"`
}

// Recoveries has the last recoveries, the oldest first.
type Recoveries []StoredRecovery

type storedList struct {
	Format  int        `json:"format"`
	Entries Recoveries `json:"entries"`
}

// ReadRecoveries returns the stored list.
func ReadRecoveries(ctx context.Context, store control.Store) (Recoveries, error) {
	var stored storedList
	_, err := jsonrecord.Read(ctx, store, listKey, listFormat, &stored)
	return stored.Entries, err
}

func (l Recoveries) write(ctx context.Context, store control.Store) error {
	return jsonrecord.Write(ctx, store, listKey, storedList{listFormat, l})
}

// AddRecovery numbers a recovery and stores it, unless that was done before a crash. It supersedes an unfinished one.
func AddRecovery(ctx context.Context, store control.Store, e StoredRecovery) error {
	l, err := ReadRecoveries(ctx, store)
	if err != nil {
		return err
	}
	e.Number, e.State, e.Counted, e.Tables = 1, wire.RecoveryRunning, e.Offset, []wire.RecoveredTable{}
	if len(l) > 0 {
		last := &l[len(l)-1]
		if last.Journal == e.Journal && last.To == e.To {
			return nil
		}
		if e.Number = last.Number + 1; last.State == wire.RecoveryRunning {
			last.State, last.Ended = wire.RecoverySuperseded, e.Began
		}
	}
	return append(l[max(0, len(l)+1-maxEntries):], e).write(ctx, store)
}

// Losses has the recoveries of one journal at which the source went back, the oldest first.
type Losses []StoredRecovery

// Losses returns those of the journal with an identity.
func (l Recoveries) Losses(journal string) Losses {
	return Losses(slices.DeleteFunc(slices.Clone(l), func(e StoredRecovery) bool { return e.Journal != journal || !e.WentBack }))
}

// Last returns the offset after which no event is lost, or 0.
func (l Losses) Last() event.Offset {
	if len(l) == 0 {
		return 0
	}
	return l[len(l)-1].Offset
}

// Has reports whether the source has certainly lost the transaction of an event.
func (l Losses) Has(ev *event.Event) bool {
	return slices.ContainsFunc(l, func(e StoredRecovery) bool { return e.LostFrom != 0 && e.covers(ev) })
}

// MayHave reports whether the source has possibly lost the transaction of an event.
func (l Losses) MayHave(ev *event.Event) bool {
	return slices.ContainsFunc(l, func(e StoredRecovery) bool { return e.covers(ev) })
}

// covers excludes recovered events, because their position is not that of their commit.
func (e *StoredRecovery) covers(ev *event.Event) bool {
	return ev.Offset < e.Offset && ev.Transaction.CommitLSN >= e.LostFrom && !ev.Transaction.Recovered
}
