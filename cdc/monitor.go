package cdc

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// The monitor queries the server after an acknowledgement. These limit the time between two queries.
	monitorGapMin = 100 * time.Millisecond
	monitorGapMax = time.Second

	// If a position cannot be confirmed on the stream, the monitor advances the slot with SQL once that frees
	// advanceBytes. The gaps are the least and the most time between two advances.
	advanceBytes  = 16 << 20
	advanceGapMin = 10 * time.Second
	advanceGapMax = 5 * time.Minute
	// advanceGapQuiet replaces advanceGapMax while there is little log to read again. A standby can copy a new slot only
	// after it has advanced.
	advanceGapQuiet = 30 * time.Second
	// advanceTimeout limits one advance, for which the server reads all log that the slot retains.
	advanceTimeout = 10 * time.Minute
)

// errAdvance ends a stream so that its slot can be advanced.
var errAdvance = errors.New("stream closed to advance the slot")

// errOtherServer ends a stream because new connections reach another server, as when the stream's server shuts down
// after its standby was promoted.
var errOtherServer = errors.New("the URL now leads to another server than that of the stream")

// monitor queries the server on a separate connection while one stream runs. It decides how acknowledged positions
// reach the slot, and detects whether the server holds changes back.
//
// A connection counts as a synchronous standby if synchronous_standby_names matches it and its last status had a flush
// position. So a position is confirmed on the stream only after a later query has shown that the setting does not
// match. While it matches, the stream is closed from time to time, and the slot is advanced with SQL. A
// temporary slot would end with its stream, so it stays where it is.
type monitor struct {
	*Reader
	conn        *pgx.Conn // nil before the first query
	sender      int       // process id of the stream on the server
	server      time.Time // when the stream's server has started
	application string    // application_name of the stream

	requests statusRequests            // noted by the goroutine that receives
	asked    atomic.Pointer[time.Time] // when the running query began; nil between queries
}

// monitorMemory is the state of a monitor that lasts across connections.
type monitorMemory struct {
	backlog  backlog
	matched  bool      // synchronous_standby_names matches the stream
	advanced time.Time // when the slot was last advanced with SQL

	fallenBack fallenBack // the reader changes it between connections
}

// observation is the result of monitorQuery.
type observation struct {
	standbyNames                string
	flushed, restart, confirmed pglogrepl.LSN
	heldBy                      string
}

// monitorQuery returns no row if the stream has ended, or belongs to another server.
const monitorQuery = `
	SELECT current_setting('synchronous_standby_names'), pg_current_wal_flush_lsn()::text,
	       coalesce(restart_lsn, '0/0')::text, confirmed_flush_lsn::text,
	       (SELECT coalesce(string_agg(name, ', ' ORDER BY name), '') FROM ` + awaitedSlots + ` a
	         WHERE a.received < $3::text::pg_lsn AND (to_jsonb(s) ->> 'failover')::bool)
	  FROM pg_replication_slots s WHERE slot_name = $1 AND active_pid = $2`

// run checks the server until ctx ends or the stream must be closed, and returns the reason.
func (m *monitor) run(ctx context.Context) error {
	for {
		if err := m.check(ctx); err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, monitorGapMin); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-m.feedback.raised:
		case <-time.After(monitorGapMax - monitorGapMin):
		}
	}
}

// check queries the server once. It returns errAdvance or errStreamAgain if the stream must be closed now.
func (m *monitor) check(ctx context.Context) error {
	position := m.feedback.position() // before the query: see monitor
	o, err := m.observe(ctx)
	if errors.Is(err, pgx.ErrNoRows) {
		return m.checkServer(ctx)
	}
	if err != nil {
		return fmt.Errorf("read the state of replication: %w", err)
	}
	m.recordBacklog(o)
	matched := matchesStandbyNames(o.standbyNames, m.application)
	if matched && !m.memory.matched {
		m.log.Warn("synchronous_standby_names matches the daemon; it confirms no commit, and pauses its stream to advance the slot",
			"setting", o.standbyNames, "hint", matchedFix)
		m.memory.advanced = time.Now().Add(-advanceGapMin)
	}
	m.memory.matched = matched
	if !matched {
		m.feedback.permit(position)
	} else if m.cfg.Temporary == nil && m.Stats().HeldBy == "" && advanceDue(o, position, time.Since(m.memory.advanced)) {
		return errAdvance
	}
	if m.memory.fallenBack.over(o, time.Now()) {
		return errStreamAgain
	}
	return nil
}

// checkServer returns errOtherServer unless the monitor is connected to the stream's server. If the stream has ended
// there, receiving reports why.
func (m *monitor) checkServer(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.ReceiveTimeout)
	defer cancel()
	started, err := serverStart(ctx, m.conn)
	if err == nil && !started.Equal(m.server) {
		return errOtherServer
	}
	return err
}

func serverStart(ctx context.Context, conn *pgx.Conn) (started time.Time, err error) {
	if err := conn.QueryRow(ctx, `SELECT pg_postmaster_start_time()`).Scan(&started); err != nil {
		return started, fmt.Errorf("read when the server has started: %w", err)
	}
	return started, nil
}

// observe runs monitorQuery. It replaces a lost connection once.
func (m *monitor) observe(ctx context.Context) (o observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.ReceiveTimeout)
	defer cancel()
	query := func() error {
		m.asked.Store(new(time.Now()))
		defer m.asked.Store(nil)
		return m.conn.QueryRow(ctx, monitorQuery, m.cfg.Slot, m.sender, m.memory.backlog.oldest().String()).
			Scan(&o.standbyNames, &o.flushed, &o.restart, &o.confirmed, &o.heldBy)
	}
	if m.conn != nil {
		if err := query(); err == nil || !m.conn.IsClosed() {
			return o, err
		}
	}
	if m.conn, err = Connect(ctx, m.cfg); err != nil {
		return o, err
	}
	if _, err = m.conn.Exec(ctx, "SET plan_cache_mode = force_generic_plan"); err == nil { // planning costs more than the query
		err = query()
	}
	return o, err
}

// recordBacklog publishes since when the stream is behind, and for which standbys the server waits.
func (m *monitor) recordBacklog(o observation) {
	now := behind{since: m.memory.backlog.observe(time.Now(), o.flushed, pglogrepl.LSN(m.walEnd.Load()))}
	if !now.since.IsZero() {
		now.heldBy = o.heldBy
	}
	switch now.heldBy {
	case m.Stats().HeldBy:
	case "":
		m.log.Info("source no longer waits for a standby")
	default:
		m.log.Warn("source holds changes back until a standby has them", "standby_slots", now.heldBy, "hint", heldFix)
	}
	m.behind.Store(&now)
}

// advanceDue reports whether advancing the slot to position is worth a new stream. For that stream the server rereads
// its log from the oldest open transaction. The advance must free at least as much log, so the total work stays linear.
func advanceDue(o observation, position pglogrepl.LSN, sinceLast time.Duration) bool {
	if position <= o.confirmed || sinceLast < advanceGapMin {
		return false
	}
	reread := o.confirmed - o.restart
	return position-o.confirmed >= max(advanceBytes, reread) || sinceLast >= advanceGapMax ||
		sinceLast >= advanceGapQuiet && reread < advanceBytes
}

// advance moves the slot to the acknowledged position. The stream was closed after errAdvance, so the connection is to
// the server that the position was read from.
func (m *monitor) advance(ctx context.Context) error {
	defer func() { m.memory.advanced = time.Now() }()
	ctx, cancel := context.WithTimeout(ctx, advanceTimeout)
	defer cancel()
	position := m.feedback.position()
	for began := time.Now(); ; {
		_, err := m.conn.Exec(ctx, `SELECT pg_replication_slot_advance(slot_name, $2::text::pg_lsn) FROM pg_replication_slots
			WHERE slot_name = $1 AND confirmed_flush_lsn < $2::text::pg_lsn`, m.cfg.Slot, position.String())
		if err == nil {
			return nil
		}
		if !isBusy(err) || time.Since(began) > m.cfg.ReceiveTimeout {
			return fmt.Errorf("advance slot to %s: %w", position, err)
		}
		if err := backoff.Sleep(ctx, busyDelayMin); err != nil { // the server has not noticed the end of the stream yet
			return err
		}
	}
}

// confirmLast confirms the acknowledged position at an orderly stop, so that the server does not repeat what is before
// it.
func (m *monitor) confirmLast(stream *pgconn.PgConn) error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	m.memory.fallenBack = fallenBack{} // no connection follows
	if err := m.check(ctx); err != nil || m.memory.matched {
		return err
	}
	return standbyStatus{position: m.feedback.reportable(), confirm: true}.send(ctx, stream, closeTimeout)
}

func (m *monitor) close() {
	if m.conn != nil && !m.conn.IsClosed() { // the cleanup after an interrupted query can wait long for a silent server
		closeConn(m.conn.PgConn())
	}
}
