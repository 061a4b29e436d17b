package check

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// gapNotes recommends recover to a deployment that exits at a gap.
func gapNotes(cfg *config.Config) []kind.Problem {
	if !cfg.Source.Exits() {
		return nil
	}
	return []kind.Problem{{Where: "source", Code: "on-gap",
		What: "source.on_gap is exit: if the slot is lost, the daemon exits, and serves no reads until a person accepts the gap",
		Fix:  "set source.on_gap: recover"}}
}

// sourceHost is what one host of source.url knows of the slot. Before Postgres 17, it has only the address.
type sourceHost struct {
	address string
	err     error // why it could not be examined

	standby                            bool
	lacks                              []string // settings that a standby needs to copy slots
	hasSlot, failover, synced, unready bool
}

// checkStandbys warns of each standby in source.url that would not have the slot after its promotion, and of a second
// primary.
func checkStandbys(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	conf, err := pgconnect.Parse(cfg.Source.URL.Renewable())
	if err != nil {
		return nil // checkSource reports it
	}
	addresses := pgconnect.Addresses(&conf.Config)
	if len(addresses) == 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	if primaries := conf.Primaries(ctx); len(primaries) > 1 {
		return []kind.Problem{{Where: "source", Code: "two-primaries", Warning: true,
			What: "the hosts " + strings.Join(primaries, " and ") + " of source.url all accept writes, and the daemon uses whichever it reaches first",
			Fix:  "stop the former primary, or make it a standby"}}
	}
	hosts := make([]sourceHost, len(addresses))
	var group sync.WaitGroup
	for i, address := range addresses {
		hosts[i].address = address
		group.Go(func() { hosts[i].err = hosts[i].examine(ctx, conf.Only(address), cfg.Source.Slot) })
	}
	group.Wait()
	primary := slices.IndexFunc(hosts, func(h sourceHost) bool { return h.err == nil && !h.standby })
	if primary < 0 {
		return nil // checkSource reports it
	}
	for _, h := range hosts {
		if what, fix := h.problem(hosts[primary], cfg.Source.Slot); what != "" {
			problems = append(problems, kind.Problem{Where: "source", Code: "standby-slot", What: what, Fix: fix, Warning: true})
		}
	}
	return problems
}

func (h *sourceHost) examine(ctx context.Context, conf *pgconnect.Config, slot string) error {
	conn, err := conf.Connect(ctx)
	if err != nil {
		return err
	}
	defer capture.CloseQuietly(conn)
	var copiesSlots bool
	if err := conn.QueryRow(ctx, `SELECT current_setting('sync_replication_slots', true) IS NOT NULL`).Scan(&copiesSlots); err != nil || !copiesSlots {
		return err
	}
	return conn.QueryRow(ctx, `
		SELECT pg_is_in_recovery(), array_remove(ARRAY[
		         CASE WHEN current_setting('wal_level') <> 'logical' THEN 'wal_level = logical' END,
		         CASE WHEN NOT current_setting('sync_replication_slots')::bool THEN 'sync_replication_slots = on' END,
		         CASE WHEN NOT current_setting('hot_standby_feedback')::bool THEN 'hot_standby_feedback = on' END,
		         CASE WHEN current_setting('primary_slot_name') = '' THEN 'primary_slot_name' END], NULL),
		       slot_name IS NOT NULL, failover IS TRUE, synced IS TRUE, temporary IS NOT FALSE OR invalidation_reason IS NOT NULL
		  FROM (SELECT) AS one LEFT JOIN pg_replication_slots ON slot_name = $1`, slot).
		Scan(&h.standby, &h.lacks, &h.hasSlot, &h.failover, &h.synced, &h.unready)
}

// problem returns why the host has no usable copy of the primary's slot, or "".
func (h *sourceHost) problem(primary sourceHost, slot string) (what, fix string) {
	switch {
	case h.err != nil:
		return fmt.Sprintf("host %s of source.url cannot be examined: %v", h.address, h.err), "start that server and let the role log in, or remove it from source.url"
	case !h.standby, primary.hasSlot && !primary.failover: // checkSource has a note on a slot that is not copied
	case h.hasSlot && !h.synced:
		return fmt.Sprintf("standby %s has its own slot %s, which retains WAL and prevents a copy of the primary's", h.address, slot),
			fmt.Sprintf("on that standby: SELECT pg_drop_replication_slot('%s');", slot)
	case len(h.lacks) > 0:
		return fmt.Sprintf("standby %s cannot copy slot %s, so a failover to it is a gap", h.address, slot), "on that standby, set " + strings.Join(h.lacks, ", ")
	case primary.hasSlot && h.unready:
		return fmt.Sprintf("standby %s has no usable copy of slot %s yet, so a failover to it is a gap", h.address, slot),
			"let the daemon run, and check again; if this stays, read that standby's log, and see that its primary_conninfo has a dbname"
	}
	return "", ""
}
