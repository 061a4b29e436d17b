package ingest

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// keyAcknowledged is the key of the position that was acknowledged beyond the journal's last transaction.
const keyAcknowledged = "ingest/acknowledged"

// An idle source's position is made durable and acknowledged after it has advanced by idleAckBytes, or after
// idleAckEvery. Waiting readers request the position thousands of times a second, which must not cause a disk write
// each.
const (
	idleAckBytes = 1 << 20
	idleAckEvery = 10 * time.Second
)

// PumpConfig configures a Pump.
type PumpConfig struct {
	// Slot is the position that the slot had confirmed when it was last read. A journal without transactions begins
	// there.
	Slot pglogrepl.LSN
	// MaxBatch bounds one journal batch, in bytes. A single larger event goes into a batch of its own.
	MaxBatch int
	// Captures reports whether a table is captured, because a publication may have others. nil captures all.
	Captures func(*row.Schema) bool
	// Deriver makes further changes from those of the source. nil: nothing is derived.
	Deriver Deriver
	// Role returns the role of a table. nil: all are Ordinary.
	Role func(*row.Schema) Role
	// Epoch is that of the source, for the gaps of tables.
	Epoch string
	// SendTenants appends the rows of each new tenant to the journal, as differences.
	SendTenants bool
}

// Pump is the only writer of journal and mirror while the daemon runs.
type Pump struct {
	cfg     PumpConfig
	reader  *cdc.Reader
	journal *journal.Journal
	mirror  *mirror.Mirror
	control control.Store
	log     *slog.Logger
	stages  stages

	turn     turn  // held by a delivery, or by a function of Do
	failed   error // of a delivery; guarded by turn
	captures atomic.Pointer[captures]
	look     func() // requests a check of the catalog

	waiting    atomic.Pointer[insertion]
	scratch    *scratch             // guarded by turn; may be nil
	withheld   map[uint32]*withheld // guarded by turn
	lastCommit time.Time            // of the journal's last transaction; guarded by turn
	unseen     unseenChanges

	// Only deliveries use these.
	registry *schemas.Registry // set by NewTables; may be nil
	partial  map[uint32]bool   // by OID, whether redundant updates are dropped
	emptied  *journal.Part     // see appendEmptied; may be nil

	onJournaled func(*event.Transaction, uint64) // may be nil

	acknowledged pglogrepl.LSN
	idleSince    time.Time
	events       atomic.Uint64
}

// NewPump returns a pump that uses these components. The journal, the mirror and the control store are open.
func NewPump(cfg PumpConfig, reader *cdc.Reader, j *journal.Journal, m *mirror.Mirror, c control.Store, log *slog.Logger) *Pump {
	p := &Pump{cfg: cfg, reader: reader, journal: j, mirror: m, control: c, log: log, stages: newStages(), turn: make(chan struct{}, 1)}
	p.look, p.withheld, p.partial = func() {}, map[uint32]*withheld{}, map[uint32]bool{}
	m.SetClock(reader.SourceTime)
	p.SetCaptures(nil)
	if cfg.Captures != nil {
		p.SetCaptures(func(s *row.Schema) (bool, pglogrepl.LSN) { return cfg.Captures(s), 0 })
	}
	return p
}

// Events returns how many events were appended to the journal since the pump was made.
func (p *Pump) Events() uint64 { return p.events.Load() }

// Run lets the mirror catch up with the journal, then follows the source until ctx ends or an error occurs. It returns
// the cause.
func (p *Pump) Run(ctx context.Context) error {
	var start cdc.Start
	err := p.Do(ctx, func(ctx context.Context) (err error) {
		if err := CatchUp(ctx, p.journal, p.mirror); err != nil {
			return err
		}
		start, err = p.start(ctx)
		return err
	})
	if err != nil {
		return err
	}
	p.log.Info("stream started", "from", start.EndLSN.String(), "journal", p.journal.Head().Offset.String())
	if p.registry != nil {
		p.reader.SetSieves(p.openSieve)
	}
	return p.reader.Run(ctx, start, p.deliver)
}

// start returns the position from which the source has to continue: after what the journal has.
func (p *Pump) start(ctx context.Context) (cdc.Start, error) {
	head := p.journal.Head()
	start := cdc.Start{CommitLSN: head.CommitLSN, Ordinal: head.Ordinal, Complete: head.Complete, EndLSN: head.EndLSN, XID: head.XID}
	last, err := p.journal.Read(ctx, head.Offset.Sequence())
	if err != nil {
		return start, fmt.Errorf("read the journal's last transaction: %w", err)
	}
	if p.acknowledged, err = Acknowledged(ctx, p.control); err != nil {
		return start, err
	}
	if n := len(last.Parts); n > 0 { // not in a new journal
		part := &last.Parts[n-1]
		start.CommitTime, start.Through, start.Gap, p.lastCommit = part.CommitTime, part.Through, hasGap(part), part.CommitTime
		if part.Recovered {
			p.acknowledged = max(p.acknowledged, head.EndLSN)
			if start, err = p.beforeRecovered(ctx, head); err != nil {
				return start, err
			}
		}
	}
	p.mirror.Advance(p.acknowledged) // the mirror does not store this position, and an idle source reports it once
	start.EndLSN = max(start.EndLSN, p.acknowledged)
	if start.EndLSN == 0 {
		// Nothing was ever read: the tables are loaded from snapshots that are newer than the slot.
		start.EndLSN = p.cfg.Slot
	}
	return start, nil
}

// deliver makes one delivery durable. The reader calls it from one goroutine.
func (p *Pump) deliver(ctx context.Context, d *cdc.Delivery) error {
	if err := p.clearUnused(ctx, d.Transactions); err != nil {
		return err
	}
	return p.Do(ctx, func(ctx context.Context) error {
		p.failed = p.take(ctx, d)
		return p.failed
	})
}

// take is deliver for the holder of turn.
func (p *Pump) take(ctx context.Context, d *cdc.Delivery) error {
	txs := d.Transactions
	// The position of a message outside of a transaction is inside its record, and must not be acknowledged yet.
	if len(txs) > 0 && txs[0].XID != 0 {
		if err := p.insertBefore(ctx, txs[0].CommitLSN); err != nil {
			return err
		}
	}
	if err := p.noteUnseen(ctx, txs); err != nil {
		return err
	}
	// A part of a large transaction is written alone, so that the complete transactions before it are visible at once.
	if n := len(txs); n > 1 && !txs[n-1].Last {
		if err := p.write(ctx, txs[:n-1]); err != nil {
			return err
		}
		txs = txs[n-1:]
	}
	if len(txs) > 0 {
		if err := p.write(ctx, txs); err != nil {
			return err
		}
	}
	if d.WALEnd != 0 {
		return p.idle(ctx, d.WALEnd, d.AcknowledgeNow)
	}
	return nil
}

// write performs the four steps of the package comment. The transactions are complete, or there is only one, which may
// be a part.
func (p *Pump) write(ctx context.Context, txs []cdc.Transaction) error {
	last, began := &txs[len(txs)-1], time.Now()
	parts := p.parts(txs)
	if len(parts) == 0 {
		return p.idle(ctx, last.EndLSN, false)
	}
	if err := p.expected(parts); err != nil {
		return err
	}
	if p.scratch != nil {
		if err := p.scratch.follow(parts, last); err != nil {
			return err
		}
	}
	p.withhold(parts)
	p.lastCommit = last.CommitTime
	batch, failures := p.mirror.Begin(), p.mirror.Forsook()
	if err := batch.Expect(eventsOf(parts)); err != nil {
		batch.Discard()
		return fmt.Errorf("stage transactions up to %d at %v: %w", last.XID, last.CommitLSN, err)
	}
	for i := range parts {
		if err := p.apply(batch, &parts[i]); err != nil {
			batch.Discard()
			return err
		}
	}
	if parts, p.emptied = withoutEmptied(parts), nil; isEmpty(parts[0]) {
		batch.Discard()
		p.emptied = &parts[0]
		return p.idle(ctx, last.EndLSN, false)
	}
	err := p.commit(ctx, txs, parts, batch, began)
	if p.mirror.Forsook() != failures {
		p.look()
	}
	return err
}

// commit is the part of write that follows the staging of parts.
func (p *Pump) commit(ctx context.Context, txs []cdc.Transaction, parts []journal.Part, batch *mirror.Batch, began time.Time) error {
	last := &txs[len(txs)-1]
	faultpoint.Hit("ingest", "staged")
	faultpoint.Hit("ingest", "append")
	var offset event.Offset
	batches, staged := split(parts, p.cfg.MaxBatch), time.Now()
	for i, some := range batches {
		if open := &some[len(some)-1]; !open.Complete {
			open.Through = through(txs, batches, i)
		}
		var err error
		if offset, err = p.journal.Append(ctx, some); err != nil {
			batch.Discard()
			return fmt.Errorf("append transactions up to %d at %v: %w", last.XID, last.CommitLSN, err)
		}
		p.reportJournaled(ctx, offset.Sequence())
	}
	appending := time.Since(staged)
	faultpoint.Hit("ingest", "journaled")
	if err := batch.Commit(offset, last.EndLSN, last.Last); err != nil {
		return fmt.Errorf("advance mirror to %v: %w", offset, err)
	}
	faultpoint.Hit("ingest", "mirrored")
	p.stages.observe(parts[0].CommitTime, began, appending)
	for i := range parts {
		p.events.Add(uint64(len(parts[i].Events)))
	}
	if !last.Last {
		return nil
	}
	durable := parts[len(parts)-1].EndLSN
	faultpoint.Hit("ingest", "acknowledge")
	p.reader.Acknowledge(durable)
	faultpoint.Hit("ingest", "acknowledged")
	if durable < last.EndLSN { // what came after it is not captured, and not in the journal
		return p.idle(ctx, last.EndLSN, false)
	}
	return nil
}

// expected returns an error if a transaction with events comes from before the acknowledged position, up to which
// everything is in the journal. Such a transaction was committed by a source that was restored from an older copy.
func (p *Pump) expected(parts []journal.Part) error {
	for i := range parts {
		if part := &parts[i]; len(part.Events) > 0 && part.CommitLSN < p.acknowledged {
			return fmt.Errorf("transaction %d at %v is new, but the log was already read up to %v: %w", part.XID, part.CommitLSN, p.acknowledged, cdc.ErrUndone)
		}
	}
	return nil
}

// idle advances to a position before which everything is in the journal. The position is made durable before it is
// acknowledged. If a slot is ahead of both the journal and this position at the next start, it has lost something.
func (p *Pump) idle(ctx context.Context, lsn pglogrepl.LSN, now bool) error {
	if err := p.insertBefore(ctx, lsn); err != nil {
		return err
	}
	if p.scratch != nil {
		p.scratch.mirror.Advance(lsn)
	}
	p.mirror.Advance(lsn)
	head := p.journal.Head()
	behind := max(p.acknowledged, head.EndLSN)
	if lsn <= behind || head.CommitLSN != 0 && !head.Complete {
		return nil
	}
	if at := time.Now(); now || lsn-behind >= idleAckBytes || at.Sub(p.idleSince) >= idleAckEvery {
		p.idleSince = at
	} else {
		return nil
	}
	if err := p.appendEmptied(ctx); err != nil {
		return err
	}
	if err := SetAcknowledged(ctx, p.control, lsn); err != nil {
		return err
	}
	faultpoint.Hit("ingest", "idle")
	p.acknowledged = lsn
	p.reader.Acknowledge(lsn)
	return nil
}

// parts turns transactions into journal parts. It leaves out tables that are not captured, and transactions that have
// no other changes. The events share memory with the changes, and keep their ordinals.
func (p *Pump) parts(txs []cdc.Transaction) []journal.Part {
	parts := make([]journal.Part, 0, len(txs))
	captured := p.captures.Load()
	for i := range txs {
		tx := &txs[i]
		parts = append(parts, journal.Part{Transaction: tx.Transaction, First: tx.First, Complete: tx.Last})
		part := &parts[len(parts)-1]
		part.Events = make([]event.Event, 0, len(tx.Changes))
		sifted := false
		for k := range tx.Changes {
			c := &tx.Changes[k]
			if c.Schema != nil && !captured.has(c.Schema, tx.CommitLSN) {
				continue
			}
			if c.Op == event.Update && c.After == nil {
				sifted = true
				continue
			}
			part.Events = append(part.Events, event.Event{
				Transaction: &part.Transaction, Ordinal: tx.First + uint32(k), Op: c.Op, Schema: c.Schema,
				Before: c.Before, After: c.After, Prefix: c.Prefix, Content: c.Content,
			})
		}
		if isEmpty(*part) && !sifted {
			parts = parts[:len(parts)-1]
		}
	}
	return parts
}

// eventsOf returns the events of parts, in order.
func eventsOf(parts []journal.Part) iter.Seq[*event.Event] {
	return func(yield func(*event.Event) bool) {
		for i := range parts {
			for k := range parts[i].Events {
				if !yield(&parts[i].Events[k]) {
					return
				}
			}
		}
	}
}
