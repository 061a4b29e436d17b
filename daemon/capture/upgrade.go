package capture

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

const (
	keyPrepared    = "identity/prepared"
	preparedFormat = 1
	// versionKeepsSlots is the first version whose logical slots pg_upgrade keeps.
	versionKeepsSlots = 170000
	// recordAlignment divides the position of every record in the source's log.
	recordAlignment = 8
	// prepareTimeout ends the wait for a standby in synchronized_standby_slots.
	prepareTimeout = 5 * time.Minute
)

// preparation records that PrepareUpgrade moves the slot beyond the journal, so that a cancelled upgrade is no gap.
//
// It cannot have the slot's new position: if the state is in the source, the slot must also pass the write of this
// record. Instead, the slot is moved to the last byte of a record of the log, where no new slot begins.
type preparation struct {
	Format int `json:"format"`
	// Durable is the journal's position. The record has no effect once that has changed.
	Durable pglogrepl.LSN `json:"durable"`
}

func isLastByte(lsn pglogrepl.LSN) bool { return (lsn+1)%recordAlignment == 0 }

// adoptPrepared counts the slot's position as acknowledged if PrepareUpgrade has moved it there.
func adoptPrepared(ctx context.Context, store control.Store, facts *identity.Facts) error {
	slot := facts.Source.Slot
	if slot == nil || slot.ConfirmedFlush <= facts.Durable() || !isLastByte(slot.ConfirmedFlush) {
		return nil
	}
	var p preparation
	if found, err := jsonrecord.Read(ctx, store, keyPrepared, preparedFormat, &p); !found {
		return err
	}
	if p.Durable == facts.Durable() {
		facts.Acknowledged = slot.ConfirmedFlush
	}
	return nil
}

// PrepareUpgrade moves the slot to the end of the source's log, as pg_upgrade requires, and returns that position. It
// refuses while a daemon runs, or if the slot has changes that the journal lacks.
func PrepareUpgrade(ctx context.Context, cfg *config.Config) (pglogrepl.LSN, error) {
	if !stores.AnyExist(cfg) {
		return 0, diag.BadInput(fmt.Errorf("nothing has run with %s yet, so there is no slot to keep", cfg.File))
	}
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	if err := stores.Locked(ctx, cfg); err != nil {
		return 0, fmt.Errorf("stop the application's writes, and then every daemon: %w", err)
	}
	conn, err := cdc.Connect(ctx, SourceConfig(cfg))
	if err != nil {
		return 0, err
	}
	defer CloseQuietly(conn)
	slot := idleSlot{conn, cfg}
	if err := stores.With(ctx, cfg, stores.ControlOnly, func(s *stores.Stores) error { return slot.recordPreparation(ctx, s) }); err != nil {
		return 0, err
	}
	end, err := slot.readEnd(ctx) // closing the stores was their last write
	if err != nil {
		return 0, err
	}
	return end - 1, slot.advance(ctx, end-1)
}

// idleSlot is the slot of a deployment whose daemons are stopped.
type idleSlot struct {
	conn *pgx.Conn
	cfg  *config.Config
}

// recordPreparation stores a preparation if the journal has everything that the slot would send.
func (s idleSlot) recordPreparation(ctx context.Context, open *stores.Stores) error {
	if err := open.Lock(ctx); err != nil {
		return err
	}
	facts, err := storedIdentity(ctx, s.cfg, open.Control)
	if err != nil {
		return err
	}
	if err := checkUpgradable(facts, compareFor(s.cfg, facts)); err != nil {
		return diag.BadInput(err)
	}
	if facts.Source.Slot.ConfirmedFlush < facts.Durable() {
		if err := s.advance(ctx, facts.Durable()); err != nil {
			return err
		}
	}
	if _, err := s.readEnd(ctx); err != nil {
		return err
	}
	if isLastByte(facts.Acknowledged) { // adopted from the preparation that is replaced now
		if err := ingest.SetAcknowledged(ctx, open.Control, facts.Acknowledged); err != nil {
			return err
		}
	}
	return jsonrecord.Write(ctx, open.Control, keyPrepared, preparation{Format: preparedFormat, Durable: facts.Durable()})
}

func checkUpgradable(facts *identity.Facts, findings identity.Findings) error {
	switch version := facts.Source.ServerVersion; {
	case version < versionKeepsSlots:
		return fmt.Errorf("pg_upgrade keeps no slot of Postgres %d, so there is nothing to prepare; after the upgrade, run: %s", version/10000, identity.AcceptCommand)
	case findings.Stops():
		return findings
	case facts.Reader() != nil:
		return facts.Reader()
	case facts.Source.Slot == nil, facts.Durable() == 0, findings.Has(identity.SourcePromoted), findings.Has(identity.SourceUpgraded):
		return errors.New("no daemon has read from this server yet; run the daemon once, stop it, and repeat this command")
	}
	return nil
}

// readEnd returns the end of the log, or an error if the slot has anything to send before it.
func (s idleSlot) readEnd(ctx context.Context) (pglogrepl.LSN, error) {
	if _, err := cdc.AdvanceLog(ctx, s.conn); err != nil { // flushes asynchronous commits
		return 0, err
	}
	var end string
	var unread bool
	err := s.conn.QueryRow(ctx, `SELECT flushed::text, EXISTS (SELECT FROM pg_logical_slot_peek_binary_changes($1, flushed, 1,
		'proto_version', '1', 'publication_names', quote_ident($2), 'messages', 'true')) FROM pg_current_wal_flush_lsn() flushed`,
		s.cfg.Source.Slot, s.cfg.Source.Publication).Scan(&end, &unread)
	if err != nil {
		return 0, fmt.Errorf("look for unread changes in slot %s: %w", s.cfg.Source.Slot, err)
	}
	if unread {
		return 0, diag.BadInput(fmt.Errorf("slot %s has changes that are not in the journal\n"+
			"  next: stop the application's writes, run the daemon until it has caught up, stop it, and repeat this command", s.cfg.Source.Slot))
	}
	return pglogrepl.ParseLSN(end)
}

func (s idleSlot) advance(ctx context.Context, to pglogrepl.LSN) error {
	_, err := s.conn.Exec(ctx, `SELECT pg_replication_slot_advance($1, $2::text::pg_lsn)`, s.cfg.Source.Slot, to.String())
	return wrapError("advance slot "+s.cfg.Source.Slot, err)
}
