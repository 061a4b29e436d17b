package cdc

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
)

// failover checks the settings for standbys, and adds notes about what happens to the slot when one is promoted.
func (p *preflight) failover(ctx context.Context) error {
	if err := p.standbyNames(ctx); err != nil {
		return err
	}
	if p.version < versionFailover {
		p.note("failover", fmt.Sprintf("Postgres %d does not keep logical slots on standbys: after a failover the slot is missing, and all tables must be read again", p.version/10000),
			"with source.on_gap: recover, the daemon does that by itself; otherwise run lanternist source accept-gap. Postgres 17 and pg_failover_slots keep the slot")
		return nil
	}
	slot, err := ReadSlot(ctx, p.conn, p.cfg.Slot)
	if err == nil && !slot.Failover && !slot.Temporary {
		fix := "-- start the daemon once: it alters the slot"
		if !p.cfg.CreateSlot {
			fix = "-- on a replication connection: psql 'dbname=… replication=database' -c '" + alterForFailover(slot.Name) + "'"
		}
		p.note("failover", fmt.Sprintf("replication slot %s is not kept on standbys: after a failover it is missing", slot.Name), fix)
	}
	if err != nil || slot.Failover || p.cfg.CreateSlot {
		if err := p.awaitedStandbys(ctx); err != nil {
			return err
		}
	}
	return p.standbys(ctx)
}

// standbyNames warns if synchronous_standby_names matches the reader, or no connected standby.
func (p *preflight) standbyNames(ctx context.Context) error {
	var setting string
	var connected []string
	err := p.conn.QueryRow(ctx, `SELECT current_setting('synchronous_standby_names'), ARRAY(SELECT application_name FROM pg_stat_replication
		WHERE application_name <> current_setting('application_name'))`).Scan(&setting, &connected)
	if err != nil {
		return fmt.Errorf("read synchronous_standby_names: %w", err)
	}
	if setting != "" && !slices.ContainsFunc(connected, func(name string) bool { return matchesStandbyNames(setting, name) }) {
		p.warn("standby-missing", fmt.Sprintf("no standby of synchronous_standby_names = %s is connected: commits wait for one, "+
			"also those of a first start", quoteLiteral(setting)), "-- start the standby, or correct the setting")
	}
	if matchesStandbyNames(setting, p.conn.PgConn().ParameterStatus("application_name")) {
		p.warn("standby-names", fmt.Sprintf("synchronous_standby_names = %s also matches the daemon: commits wait only for real standbys, "+
			"but the daemon must pause its stream from time to time to advance the slot", quoteLiteral(setting)), "-- "+matchedFix)
	}
	return nil
}

// awaitedStandbys warns of slots in synchronized_standby_slots that have no standby, or whose standby does not reach
// the present end of the log within backlogGrace.
func (p *preflight) awaitedStandbys(ctx context.Context) error {
	var end *string
	for began := time.Now(); ; {
		var absent, late string
		err := p.conn.QueryRow(ctx, `
			WITH log AS (SELECT coalesce($1::text::pg_lsn, CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_flush_lsn() END) AS flushed)
			SELECT (SELECT flushed::text FROM log), coalesce(string_agg(name, ', ') FILTER (WHERE NOT active), ''),
			       coalesce(string_agg(name, ', ') FILTER (WHERE received < flushed), '')
			  FROM log, `+awaitedSlots+` a WHERE flushed IS NOT NULL`, end).Scan(&end, &absent, &late)
		const what = "the server sends no changes to the daemon until the standby at slot %s has them, and that standby %s"
		switch {
		case err != nil:
			return fmt.Errorf("read synchronized_standby_slots: %w", err)
		case absent != "":
			p.warn("standby-awaited", fmt.Sprintf(what, absent, "is not connected, or the slot does not exist"), "-- "+heldFix)
			return nil
		case late == "":
			return nil
		case time.Since(began) >= backlogGrace:
			p.warn("standby-awaited", fmt.Sprintf(what, late, "is behind"), "-- "+heldFix)
			return nil
		}
		if err := backoff.Sleep(ctx, monitorGapMin); err != nil {
			return err
		}
	}
}

// standbys adds a note about the standbys that may be behind the journal when they are promoted.
func (p *preflight) standbys(ctx context.Context) error {
	rows, _ := p.conn.Query(ctx, `
		SELECT s.slot_name::text FROM pg_replication_slots s
		 WHERE s.slot_type = 'physical' AND s.active
		   AND s.slot_name::text NOT IN (SELECT name FROM `+awaitedSlots+` a)`) // CollectRows returns the error
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return fmt.Errorf("read standbys: %w", err)
	}
	if len(names) > 0 {
		p.note("failover-standbys", fmt.Sprintf("the server does not wait for the standbys at slots %s: if one is promoted while it is behind, it does not have transactions that the journal has, and the daemon refuses to read from it", strings.Join(names, ", ")),
			p.provider.set("synchronized_standby_slots", strings.Join(names, ","), false)+" -- and on the standbys: sync_replication_slots = on, hot_standby_feedback = on, a dbname in primary_conninfo")
	}
	return nil
}

func (r *Report) note(code, what, fix string) {
	r.Notes = append(r.Notes, Problem{Code: code, What: what, Fix: fix, Severity: Note})
}
