package cdc

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// existingSlot checks a slot that has the configured name. No fix drops it, because another program may need it.
func (p *preflight) existingSlot(slot *Slot) {
	err := slot.usable(p.Source.Database)
	switch {
	case errors.Is(err, ErrSlotLost):
		p.block("slot-lost", fmt.Sprintf("replication slot %s lost WAL that it needs: the changes since then can only be recovered by loading all tables again", slot.Name),
			"lanternist source accept-gap   (creates a new slot, records the gap in the journal and reads all tables)")
	case err != nil:
		p.block("slot-unusable", err.Error(), "-- choose another name for source.slot")
	case slot.ActivePID != 0:
		p.warn("slot-active", fmt.Sprintf("replication slot %s is in use by server process %d, and one reader can follow it at a time", slot.Name, slot.ActivePID),
			"-- stop the other reader, or choose another name for source.slot")
	}
	if slot.WALStatus == "unreserved" {
		p.warn("slot-unreserved", fmt.Sprintf("replication slot %s is behind by more than the server keeps and may lose WAL soon", slot.Name),
			p.provider.limitRetention("-1", ""))
	}
}

// largeRetention is how many bytes of log an unused slot must retain to cause a warning.
const largeRetention = 1 << 30

// retention reports what happens to the slot, and to the server's disk, while no daemon runs.
func (p *preflight) retention(ctx context.Context) error {
	var keepMiB, idleSeconds int64
	err := p.conn.QueryRow(ctx, `SELECT (SELECT setting::bigint FROM pg_settings WHERE name = 'max_slot_wal_keep_size'),
		coalesce((SELECT setting::bigint FROM pg_settings WHERE name = 'idle_replication_slot_timeout'), 0)`).Scan(&keepMiB, &idleSeconds)
	if err != nil {
		return fmt.Errorf("read settings: %w", err)
	}
	slot, err := ReadSlotUse(ctx, p.conn, p.cfg.Slot, 0)
	if err != nil && !errors.Is(err, ErrSlotMissing) {
		return err
	}
	unused := slot != nil && slot.ActivePID == 0 && !slot.Lost()
	if keepMiB < 0 {
		p.unlimited(slot, unused)
	}
	if idle := time.Duration(idleSeconds) * time.Second; idle > 0 {
		p.idle(slot, unused, idle)
	}
	return nil
}

// FirstSlotUnlimited is the code of the problem that Setup would create a slot that can fill the server's disk. It does
// not apply to a recovery, which replaces a slot.
const FirstSlotUnlimited = "first-slot-unlimited"

// unlimited reports that an unused slot can fill the server's disk. slot is nil if there is none.
func (p *preflight) unlimited(slot *SlotUse, unused bool) {
	fix := p.provider.limitRetention("50GB", " -- choose less than the free disk space; beyond it the slot is lost, and all tables are read again")
	what := fmt.Sprintf("max_slot_wal_keep_size is -1: while no daemon runs, replication slot %s retains WAL until the disk of the server is full", p.cfg.Slot)
	switch {
	case slot == nil && p.cfg.CreateSlot && p.cfg.Temporary == nil:
		p.block(FirstSlotUnlimited, what, fix+"\n-- if you cannot set it, watch the disk, and create the slot yourself:\n"+p.slotByHand())
	case unused && slot.Retained >= largeRetention:
		p.warn("slot-unlimited", fmt.Sprintf("no daemon reads replication slot %s, which retains %.1f GiB of WAL, without limit (max_slot_wal_keep_size is -1)", slot.Name, float64(slot.Retained)/(1<<30)),
			"-- start the daemon, or drop the slot if it is no longer needed; to protect the disk:\n"+fix)
	default:
		p.note("slot-unlimited", what, fix)
	}
}

// slotByHand returns the statements that create the slot, as SQL comments. They create the publication first, because a
// slot cannot be read past a change that is older than its publication. Setup adds the tables.
func (p *preflight) slotByHand() (sql string) {
	if p.publishing.existing == nil {
		sql = fmt.Sprintf("--   %s; COMMENT ON PUBLICATION %s IS %s;\n",
			publicationSQL(p.cfg.Publication, nil, nil), quoteIdentifier(p.cfg.Publication), quoteLiteral(PublicationComment))
	}
	return sql + fmt.Sprintf("--   SELECT pg_create_logical_replication_slot(%s, 'pgoutput');", quoteLiteral(p.cfg.Slot))
}

// idle reports that the server invalidates an unused slot.
func (p *preflight) idle(slot *SlotUse, unused bool, after time.Duration) {
	fix := p.provider.set("idle_replication_slot_timeout", "0", false)
	if unused && !slot.IdleSince.IsZero() && time.Since(slot.IdleSince) > after/2 {
		p.warn("slot-idle", fmt.Sprintf("replication slot %s has not been read since %s, and is lost after %s (idle_replication_slot_timeout)", slot.Name, slot.IdleSince.UTC().Format(time.RFC3339), after),
			"-- start the daemon before that, or: "+fix)
		return
	}
	p.note("slot-idle", fmt.Sprintf("idle_replication_slot_timeout is %s: a daemon that is stopped for longer loses its replication slot, and has to load all tables again", after), fix)
}
