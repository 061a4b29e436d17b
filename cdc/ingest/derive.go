package ingest

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// Deriver makes changes of internal tables from the changes of the source. Journal and mirror get them directly after
// the changes that they are derived from, so readers need no special handling. The pump calls Derive between Begin and
// Commit of a batch, never concurrently, and never while a function of Pump.Do runs.
type Deriver interface {
	// Derive appends to dst the changes that follow from the last of events, with Op, Schema and rows. events has the
	// events of a transaction's part up to that one, which the batch has applied. rest has the later events of the
	// part. An error ends the stream.
	Derive(dst []event.Event, batch *mirror.Batch, events, rest []event.Event) ([]event.Event, error)
	// Derives reports whether the changes of a table are made by this Deriver.
	Derives(oid uint32) bool
}

// derives reports whether the changes of a table are derived, and do not come from the source.
func (p *Pump) derives(oid uint32) bool { return p.cfg.Deriver != nil && p.cfg.Deriver.Derives(oid) }

// apply stages the events of a part, and inserts each derived event after the one that it is derived from. It drops
// the redundant updates of partial tables.
func (p *Pump) apply(batch *mirror.Batch, part *journal.Part) error {
	events := part.Events
	var with, derived []event.Event // with is nil for as long as nothing was derived
	for k := range events {
		if err := p.stage(batch, &events[k]); err != nil {
			return fmt.Errorf("stage change %d of transaction %d at %v: %w", part.First+uint32(k), part.XID, part.CommitLSN, err)
		}
		if p.cfg.Deriver == nil || events[k].Op == dropped {
			continue
		}
		var err error
		if derived, err = p.cfg.Deriver.Derive(derived[:0], batch, events[:k+1], events[k+1:]); err != nil {
			return fmt.Errorf("derive changes from change %d of transaction %d at %v: %w", events[k].Ordinal, part.XID, part.CommitLSN, err)
		}
		if with == nil && len(derived) > 0 {
			with = append(make([]event.Event, 0, 2*len(events)), events[:k]...)
		}
		if with != nil {
			with = append(with, events[k])
		}
		for i := range derived {
			d := &derived[i]
			d.Transaction, d.Ordinal, d.Derived = events[k].Transaction, events[k].Ordinal, true
			if err := batch.Apply(d); err != nil {
				return fmt.Errorf("stage changes derived from change %d of transaction %d at %v: %w", d.Ordinal, part.XID, part.CommitLSN, err)
			}
			with = append(with, *d)
		}
	}
	if with != nil {
		part.Events = with
	}
	part.Events = slices.DeleteFunc(part.Events, func(ev event.Event) bool { return ev.Op == dropped })
	return nil
}

// dropped marks an event that apply removes.
const dropped event.Op = 0

func (p *Pump) stage(batch *mirror.Batch, ev *event.Event) error {
	if ev.Op == event.Update && !ev.Transaction.Recovered && p.partial[ev.Schema.OID] {
		if redundant, err := batch.Redundant(ev); redundant || err != nil {
			ev.Op = dropped
			return err
		}
	}
	return batch.Apply(ev)
}
