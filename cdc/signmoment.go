package cdc

import (
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"
)

// Moment describes which transactions a query of the catalog has seen.
type Moment struct {
	// Inserted and Flushed are the end of the log. Postgres logs a commit before it makes it visible, so the query may
	// have missed a commit before these positions. Such a commit had not returned to its client when the query began.
	Inserted, Flushed pglogrepl.LSN
	// Settled is a position before which the query has seen every commit, or 0. An open transaction that has written
	// keeps it from advancing.
	Settled pglogrepl.LSN

	snapshot string // as pg_current_snapshot prints it
	oldest   uint64 // the oldest transaction that had not ended
	newer    int32  // the number of transaction IDs from oldest on that were assigned when Flushed was read
}

// momentColumns selects the fields of a Moment from the snapshot s. The call of age reads the next transaction ID, so
// it must come after the positions.
const momentColumns = `
	CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END::text,
	CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END::text,
	s::text, pg_snapshot_xmin(s)::text::bigint, age(pg_snapshot_xmin(s)::xid)`

func (m *Moment) targets() []any {
	return []any{&m.Flushed, &m.Inserted, &m.snapshot, &m.oldest, &m.newer}
}

// Running reports whether a transaction had not ended for the query. Only the lower 32 bits of its id count.
func (m *Moment) Running(xid uint64) bool {
	ahead := uint32(xid) - uint32(m.oldest)
	if ahead >= uint32(m.newer) {
		return false
	}
	xid = m.oldest + uint64(ahead)
	_, rest, _ := strings.Cut(m.snapshot, ":")
	end, list, _ := strings.Cut(rest, ":")
	first, err := strconv.ParseUint(end, 10, 64) // no transaction from this one on had ended
	return err != nil || xid >= first || slices.Contains(strings.Split(list, ","), strconv.FormatUint(xid, 10))
}

// settler sets Moment.Settled for the successive queries of one connection. A position is settled when all transactions
// that had an id at its time have ended.
type settler struct {
	settled, pending pglogrepl.LSN
	until            uint64 // pending is settled when all older transactions have ended
}

func (s *settler) settle(m *Moment) {
	if m.oldest >= s.until {
		s.settled, s.pending, s.until = s.pending, m.Flushed, m.oldest+uint64(m.newer)
	}
	if m.newer == 0 {
		s.settled = m.Flushed
	}
	m.Settled = s.settled
}
