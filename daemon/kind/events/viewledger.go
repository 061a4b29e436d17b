package events

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// mirrorWait is how long a delivery waits for the mirror, which is behind the journal during a large transaction.
const mirrorWait = 250 * time.Millisecond

// viewLedger is the ledger of a view in a deployment.
type viewLedger struct {
	*postgres.Ledger
	host    *kind.Host
	view    string
	name    *row.Schema            // has only the names
	failure atomic.Pointer[string] // of the last step

	// Only ledgers.run uses these.
	generation int
	served     *views.View
	checked    time.Time
}

// problem returns why the ledger is not kept, or "".
func (l *viewLedger) problem() string {
	if text := l.failure.Load(); text != nil {
		return *text
	}
	return ""
}

// status returns that of the view's projector.
func (l *viewLedger) status() projectors.Status {
	return l.host.State().ProjectorStatus(l.view + "." + sinks.Postgres)
}

// table returns the captured ledger, or nil. For a moment, the state may also have one that it has replaced.
func (l *viewLedger) table(now kind.State) (newest *row.Schema) {
	for _, s := range now.CapturedTables() {
		if s.Name == l.name.Name && s.Namespace == l.name.Namespace && (newest == nil || s.ID > newest.ID) {
			newest = s
		}
	}
	return newest
}

func (l *viewLedger) Recorded(ctx context.Context, atLeast event.Offset, ids []string) (rows []row.Row, err error) {
	m, table := l.host.Mirror, l.table(l.host.State())
	atLeast = min(atLeast, l.host.Journal.Head().Offset) // a dead letter may be of an earlier journal
	ctx, cancel := context.WithTimeout(ctx, mirrorWait)
	defer cancel()
	if table == nil || !m.Loaded(table.OID) || broadcast.Until(ctx, m.Progress, func(at mirror.Progress) bool { return at.Offset >= atLeast }) != nil {
		return nil, consumers.ErrLaterNotice
	}
	snapshot, err := m.Snapshot(ctx)
	if err != nil { // Snapshot fails only when ctx ends
		return nil, consumers.ErrLaterNotice
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	if !m.Loaded(table.OID) {
		return nil, consumers.ErrLaterNotice
	}
	for _, id := range ids {
		rec, _, err := snapshot.Get(table.OID, row.KeyOf(id))
		if err != nil {
			return nil, err
		}
		rows = append(rows, bytes.Clone(rec.Row))
	}
	return rows, nil
}

func (l *viewLedger) Projected() event.Offset { return l.status().Offset }

func (l *viewLedger) IsJournalFull(ctx context.Context) bool {
	return l.host.Journal.Stats(ctx).Blocked != ""
}
