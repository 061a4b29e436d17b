package ingest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// insertion is a recovered transaction that waits for a position. It has a note or events.
type insertion struct {
	note mirror.DoubtNote
	// events is called with the pump's turn and the transaction's end. If it returns none, nothing is appended.
	events  func(end pglogrepl.LSN) ([]event.Event, error)
	context []byte // of a transaction with events; may be nil
	done    chan error
}

// insertBefore appends the waiting insertion, if there is room for it. Everything that commits before next is in the
// journal, and no reader knows that yet. The transaction commits at the byte before next, where no record begins. So its
// events have ids of their own, and no watermark has passed it.
func (p *Pump) insertBefore(ctx context.Context, next pglogrepl.LSN) error {
	if p.waiting.Load() == nil {
		return nil
	}
	head := p.journal.Head()
	progress, _ := p.mirror.Progress()
	if head.CommitLSN != 0 && !head.Complete || next <= max(progress.LSN, head.EndLSN, p.acknowledged) {
		return nil
	}
	in := p.waiting.Swap(nil)
	if in == nil {
		return nil
	}
	part, unbuilt := p.recoveredPart(in, next)
	var err error
	if unbuilt == nil && (part.Context != nil || len(part.Events) > 0) {
		err = p.writeRecovered(ctx, part, in.note)
	}
	in.done <- errors.Join(unbuilt, err)
	return err
}

// recoveredPart returns the transaction of an insertion.
func (p *Pump) recoveredPart(in *insertion, end pglogrepl.LSN) (part *journal.Part, err error) {
	part = &journal.Part{Complete: true,
		CommitLSN: end - 1, EndLSN: end, CommitTime: time.Now().UTC().Truncate(time.Microsecond), Recovered: true}
	if in.events == nil && (in.note.Open || len(in.note.Tables) == 0) && !p.lastCommit.IsZero() {
		part.CommitTime = p.lastCommit // the stream may be far behind, and searches by time need ascending times
	}
	if in.events == nil {
		part.Context, err = json.Marshal(in.note)
		return part, err
	}
	if part.Events, err = in.events(end); len(part.Events) > 0 {
		part.Context = in.context
	}
	for i := range part.Events {
		part.Events[i].Transaction, part.Events[i].Ordinal = &part.Transaction, uint32(i)
	}
	return part, err
}

// writeRecovered is write for a recovered transaction. It is one batch, because nothing could complete a part of it.
func (p *Pump) writeRecovered(ctx context.Context, part *journal.Part, note mirror.DoubtNote) error {
	if err := p.appendEmptied(ctx); err != nil {
		return err
	}
	batch := p.mirror.Begin()
	defer batch.Discard()
	batch.Note(note)
	if err := p.apply(batch, part); err != nil {
		return err
	}
	offset, err := p.journal.Append(ctx, []journal.Part{*part})
	if err != nil {
		return fmt.Errorf("append recovered transaction at %v: %w", part.CommitLSN, err)
	}
	faultpoint.Hit("recovery", "journaled")
	if err := batch.Commit(offset, part.EndLSN, true); err != nil {
		return fmt.Errorf("advance mirror to %v: %w", offset, err)
	}
	p.events.Add(uint64(len(part.Events)))
	p.acknowledged, p.lastCommit = part.EndLSN, part.CommitTime
	p.reader.Acknowledge(part.EndLSN)
	return nil
}

// beforeRecovered returns the start for a journal that ends with recovered transactions. The source never sends these.
// It must send its own last transaction again, unless the slot has confirmed that.
func (p *Pump) beforeRecovered(ctx context.Context, head journal.Head) (cdc.Start, error) {
	for sequence := head.Offset.Sequence(); sequence >= p.journal.First(); sequence-- {
		b, err := p.journal.Read(ctx, sequence)
		if err != nil {
			return cdc.Start{}, fmt.Errorf("read the journal's last transaction of the source: %w", err)
		}
		if len(b.Parts) == 0 || b.Parts[len(b.Parts)-1].CommitLSN < p.cfg.Slot {
			break
		}
		if last := &b.Parts[len(b.Parts)-1]; !last.Recovered {
			return cdc.Start{CommitLSN: last.CommitLSN, Complete: true, EndLSN: head.EndLSN, XID: last.XID, CommitTime: last.CommitTime, Gap: hasGap(last)}, nil
		}
	}
	return cdc.Start{CommitLSN: head.CommitLSN, Complete: true, EndLSN: head.EndLSN, Gap: true}, nil
}

func hasGap(part *journal.Part) bool {
	return slices.ContainsFunc(part.Events, func(e event.Event) bool { return e.Op == event.Gap })
}

// inserter passes insertions to the pump, one at a time. It advances the source's log, so that there is room for them.
type inserter struct {
	source cdc.Config
	pump   *Pump
	turn   turn
	conn   *pgx.Conn // guarded by turn; may be nil
}

// advanceAgain is how long an insertion waits for room before the log is advanced once more.
const advanceAgain = time.Second

// insert blocks until the transaction is in journal and mirror. The stream must be running.
func (i *inserter) insert(ctx context.Context, in *insertion) (err error) {
	if err := i.turn.take(ctx); err != nil {
		return err
	}
	defer i.turn.release()
	in.done = make(chan error, 1)
	i.pump.waiting.Store(in)
	for err == nil {
		if _, err = i.advance(ctx); err != nil {
			break
		}
		select {
		case err := <-in.done:
			return err
		case <-time.After(advanceAgain):
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if i.pump.waiting.CompareAndSwap(in, nil) {
		return err
	}
	return <-in.done
}

// position returns a position after all committed transactions, which the stream will pass.
func (i *inserter) position(ctx context.Context) (pglogrepl.LSN, error) {
	if err := i.turn.take(ctx); err != nil {
		return 0, err
	}
	defer i.turn.release()
	return i.advance(ctx)
}

func (i *inserter) advance(ctx context.Context) (lsn pglogrepl.LSN, err error) {
	if i.conn == nil {
		if i.conn, err = cdc.Connect(ctx, i.source); err != nil {
			return 0, err
		}
	}
	if lsn, err = cdc.AdvanceLog(ctx, i.conn); err != nil {
		i.disconnect()
		return 0, err
	}
	i.pump.reader.RequestPosition(lsn + 1)
	return lsn, nil
}

// closeIdle closes the connection, unless it is in use.
func (i *inserter) closeIdle() {
	select {
	case i.turn <- struct{}{}:
		i.disconnect()
		i.turn.release()
	default:
	}
}

func (i *inserter) disconnect() {
	if i.conn != nil {
		_ = i.conn.Close(context.Background()) // it may be broken already
		i.conn = nil
	}
}
