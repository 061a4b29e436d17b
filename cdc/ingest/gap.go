package ingest

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// AppendGap writes into the journal that changes are missing before the position to, from which the source is read
// again. If the journal has only a part of a transaction, AppendGap closes it, because the rest will never arrive. It
// returns the offset of the gap, which is durable then. Repeating the call after a crash changes nothing.
//
// The mirror drops its tables when it catches up across a gap, so that they are loaded again.
func AppendGap(ctx context.Context, j *journal.Journal, to pglogrepl.LSN, info event.GapInfo) (event.Offset, error) {
	head := j.Head()
	if head.EndLSN == to && head.CommitLSN == gapLSN(to) {
		return head.Offset, nil
	}
	if head.CommitLSN >= gapLSN(to) {
		return 0, fmt.Errorf("append gap: %w: the journal has transactions up to %s, the source is read again from %s", journal.ErrOutOfOrder, head.CommitLSN, to)
	}
	gap, err := event.NewGap(info)
	if err != nil {
		return 0, err
	}
	return appendParts(ctx, j, append(cutPart(head), gapPart(to, gap)))
}

// gapPart returns a transaction that ends at a position.
func gapPart(to pglogrepl.LSN, events ...event.Event) journal.Part {
	return journal.Part{
		CommitLSN: gapLSN(to), EndLSN: to, CommitTime: time.Now().UTC().Truncate(time.Microsecond),
		Complete: true, Events: events,
	}
}

// cutPart returns the part that closes the journal's last transaction, or none if that is complete.
func cutPart(head journal.Head) []journal.Part {
	if head.Complete || head.CommitLSN == 0 {
		return nil
	}
	return []journal.Part{{First: head.Ordinal, Complete: true,
		XID: head.XID, CommitLSN: head.CommitLSN, EndLSN: head.CommitLSN + 1, CommitTime: head.Time}}
}

func appendParts(ctx context.Context, j *journal.Journal, parts []journal.Part) (event.Offset, error) {
	for i := range parts {
		for k := range parts[i].Events {
			parts[i].Events[k].Transaction = &parts[i].Transaction
		}
	}
	offset, err := journal.AppendBeforeReaders(ctx, j, parts)
	if err != nil {
		return 0, fmt.Errorf("append gap: %w", err)
	}
	return offset, nil
}

// gapLSN returns the commit position of a gap. It is after every transaction before the gap, and before every one that
// the source sends from to on. No record begins there.
func gapLSN(to pglogrepl.LSN) pglogrepl.LSN { return to - 1 }

// StartAfterGap makes the capture start again at a position. Transactions that were committed before it are not
// captured, and the position counts as acknowledged. If the database is another one, StartAfterGap removes the stored
// captured tables and their shapes.
func StartAfterGap(ctx context.Context, store control.Store, at pglogrepl.LSN, sameDatabase bool) error {
	captured, known, err := openCaptured(ctx, store)
	if err != nil {
		return err
	}
	for oid := range captured.since {
		if sameDatabase {
			err = captured.put(ctx, oid, at)
		} else {
			err = captured.remove(ctx, oid)
		}
		if err != nil {
			return err
		}
	}
	if known && !sameDatabase {
		if err := store.Delete(ctx, keyCapturedKnown); err != nil {
			return fmt.Errorf("write captured tables: %w", err)
		}
	}
	// All tables are loaded again, and this gap includes those of single tables.
	for _, prefix := range []string{keyShape, keyHolder, keyRecovery, keyPartition, keyChecked} {
		if prefix == keyShape && sameDatabase {
			continue
		}
		if err := control.DeleteAll(ctx, store, prefix); err != nil {
			return fmt.Errorf("delete %s: %w", prefix, err)
		}
	}
	if err := outdateShapes(ctx, store); err != nil {
		return err
	}
	return SetAcknowledged(ctx, store, at)
}

// Acknowledged returns the position that was acknowledged beyond the journal's last transaction, or 0 if nothing was.
func Acknowledged(ctx context.Context, store control.Store) (pglogrepl.LSN, error) {
	text, ok, err := store.Get(ctx, keyAcknowledged)
	if err != nil || !ok {
		return 0, wrapped("read acknowledged position", err)
	}
	lsn, err := pglogrepl.ParseLSN(string(text))
	return lsn, wrapped(fmt.Sprintf("read acknowledged position %q", text), err)
}

// SetAcknowledged stores another acknowledged position. It is lower if the source no longer has what came after it.
func SetAcknowledged(ctx context.Context, store control.Store, lsn pglogrepl.LSN) error {
	return wrapped(fmt.Sprintf("write acknowledged position %v", lsn), store.Put(ctx, keyAcknowledged, []byte(lsn.String())))
}

func wrapped(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}

// crossGap makes the mirror drop its tables before it applies a batch with a gap, because it is unknown which rows
// changed in the gap.
func crossGap(m *mirror.Mirror, b *journal.Batch) error {
	if !HasGap(b) {
		return nil
	}
	for _, t := range m.Tables() {
		if err := m.DropTable(t.OID); err != nil {
			return err
		}
	}
	return nil
}

// HasGap reports whether a batch has a gap after which all tables are loaded again. One that is followed by
// differences does not count.
func HasGap(b *journal.Batch) bool {
	for ev := range eventsOf(b.Parts) {
		if ev.Op == event.Gap && !ev.Transaction.Recovered {
			return true
		}
	}
	return false
}
