package cdc

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// The limits of the trial that decodes the beginning of a slot.
const (
	trialMessages = 1000
	trialTimeout  = 5 * time.Second
)

// slotOrder checks that the slot has no changes from before the publication was created. The server decodes each change
// with the catalog as it was at that change. Before version 18, it cannot get past a change without the publication.
func (p *preflight) slotOrder(ctx context.Context, slot *Slot) error {
	readable := slot.usable(p.Source.Database) == nil && p.mayRepl
	if !readable || slot.ActivePID != 0 || p.slots.free() == 0 || p.version >= 180000 {
		return nil
	}
	// Usually the catalog shows that the publication is older than everything that the slot can decode.
	var older bool
	err := p.conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_publication p, pg_replication_slots s
		WHERE p.pubname = $1 AND s.slot_name = $2 AND age(p.xmin) > age(s.catalog_xmin))`, p.cfg.Publication, slot.Name).Scan(&older)
	if err != nil {
		return fmt.Errorf("compare slot and publication: %w", err)
	}
	if older {
		return nil
	}
	err = decodeCopy(ctx, p.conn, p.cfg)
	refusal, refused := errors.AsType[*pgconn.PgError](err)
	switch {
	case LacksPublication(err, p.cfg):
		p.block("slot-before-publication", slotOrderProblem(p.cfg), slotOrderFix(p.cfg))
	case refused && !p.conn.IsClosed():
		p.note("slot-before-publication", fmt.Sprintf("replication slot %s may be older than publication %s, and a trial to read it failed: %s", slot.Name, p.cfg.Publication, refusal.Message),
			"-- if the daemon cannot read the slot, it stops and names the fix")
	case err != nil:
		return fmt.Errorf("try a copy of slot %s: %w", slot.Name, err)
	}
	return nil
}

// decodeCopy decodes the first changes of a temporary copy of the slot. The slot keeps its position and its statistics.
func decodeCopy(ctx context.Context, conn *pgx.Conn, cfg Config) error {
	name := "lanternist_trial_" + strings.ToLower(rand.Text())
	if _, err := conn.Exec(ctx, `SELECT pg_copy_logical_replication_slot($1, $2, true)`, cfg.Slot, name); err != nil {
		return err
	}
	err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, fmt.Sprintf("SET LOCAL statement_timeout = %d", trialTimeout.Milliseconds())); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `SELECT count(*) FROM pg_logical_slot_peek_binary_changes($1, NULL, $2, 'proto_version', '1', 'publication_names', $3)`,
			name, trialMessages, quoteIdentifier(cfg.Publication))
		return err
	})
	// After an error, the server has dropped the copy already.
	_, dropping := conn.Exec(ctx, `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1`, name)
	return errors.Join(err, dropping)
}

// LacksPublication reports whether decoding failed because the publication did not exist at the time of a change.
func LacksPublication(err error, cfg Config) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code == "42704" && strings.Contains(refusal.Message, cfg.Publication)
}

func slotOrderProblem(cfg Config) string {
	return fmt.Sprintf("replication slot %s has changes from a time when publication %s did not exist, and the server cannot read past them",
		cfg.Slot, cfg.Publication)
}

func slotOrderFix(cfg Config) string {
	fix := "-- if the publication was created again, as by pg_restore --clean, run only: lanternist source accept-gap\n" +
		"-- otherwise the slot was created before the publication, and must be replaced:\n"
	fix += fmt.Sprintf("SELECT pg_drop_replication_slot(%s); -- if another program needs this slot, choose another source.slot instead", quoteLiteral(cfg.Slot))
	if !cfg.CreateSlot {
		fix += fmt.Sprintf("\nSELECT pg_create_logical_replication_slot(%s, 'pgoutput'); -- once the publication exists", quoteLiteral(cfg.Slot))
	}
	return fix + "\n-- if a daemon has started with this slot before, then also run: lanternist source accept-gap"
}
