package ingest

import (
	"context"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// sievedKeysMax limits sieve.changed. Beyond it, the updates are compared after the commit.
const sievedKeysMax = 1 << 16

// sieve implements cdc.Sieve. An open transaction has locked the rows that it has updated. So the mirror has them as they
// will be just before its commit, unless the transaction itself has changed them, or a load or a comparison does.
type sieve struct {
	pump    *Pump
	table   *row.Schema
	rows    rowsOrigin
	changed map[string]bool // by key
}

// rowsOrigin changes when a table is loaded or compared.
type rowsOrigin struct{ load, doubt pglogrepl.LSN }

func (p *Pump) originOf(oid uint32) (rowsOrigin, error) {
	state, _, err := p.mirror.LoadState(oid)
	return rowsOrigin{state.LoadedAt, p.mirror.Doubt(oid).Since.LSN}, err
}

func (p *Pump) openSieve(ctx context.Context, oid uint32) (cdc.Sieve, *row.Schema, error) {
	latest, known := p.registry.Latest(oid)
	if !known || !p.mirror.Loaded(oid) {
		return nil, nil, nil
	}
	table, partial, err := p.registry.Storing(ctx, latest)
	if !partial {
		return nil, nil, err
	}
	origin, err := p.originOf(oid)
	if err != nil {
		return nil, nil, err
	}
	return &sieve{p, table, origin, map[string]bool{}}, table, nil
}

func (s *sieve) Sift(ctx context.Context, changes []cdc.Change) error {
	if len(s.changed) >= sievedKeysMax {
		return nil
	}
	events := make([]event.Event, len(changes))
	for i, c := range changes {
		events[i] = event.Event{Op: c.Op, Schema: s.table, Before: s.table.WithoutUnused(c.Before), After: s.table.WithoutUnused(c.After)}
	}
	return s.pump.Do(ctx, func(context.Context) error {
		batch := s.pump.mirror.Begin()
		defer batch.Discard()
		err := batch.Expect(eventsOf([]journal.Part{{Events: events}}))
		for i := 0; err == nil && i < len(events); i++ {
			var redundant bool
			if redundant, err = batch.Redundant(&events[i]); redundant && (len(s.changed) == 0 || !s.changed[string(keysOf(&events[i])[0])]) {
				changes[i].After = nil
				continue
			}
			for _, key := range keysOf(&events[i]) {
				s.changed[string(key)] = true
			}
		}
		return err
	})
}

func (s *sieve) Holds(ctx context.Context, table *row.Schema) (bool, error) {
	table, partial, err := s.pump.registry.Storing(ctx, table)
	if !partial {
		return false, err
	}
	origin, err := s.pump.originOf(table.OID)
	return table.ID == s.table.ID && origin == s.rows && s.pump.mirror.Loaded(table.OID), err
}
