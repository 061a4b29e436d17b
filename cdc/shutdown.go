package cdc

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// shutdownDrainMax is how long the reader still reads from a server that shuts down.
	shutdownDrainMax = 10 * time.Second
	// shutdownStall is how long a delivery may block in that time. Config.LeaveAtShutdown chooses shutdownStallShort.
	shutdownStall      = 3 * time.Second
	shutdownStallShort = time.Second
	// codeCannotConnectNow is the answer of a server that starts or shuts down.
	codeCannotConnectNow = "57P03"
)

// errShutdown ends a stream that would delay the shutdown of its server.
var errShutdown = errors.New("stream closed, so that the source can shut down")

// watch runs the monitor, and ends the stream with its error. If a blocked delivery keeps decoding from ending, watch
// closes the connection. A server does not shut down until its whole log is confirmed or the reader has disconnected.
func (m *monitor) watch(running context.Context, end context.CancelCauseFunc, conn *pgconn.PgConn, q *queue, decoded <-chan struct{}) {
	err, patience := m.run(running), shutdownStall
	if isShuttingDown(err) {
		err, patience = m.drain(running, q), 0
	}
	end(err)
	select {
	case <-decoded:
	case <-time.After(patience):
		if cause := context.Cause(running); !errors.Is(cause, errDone) {
			m.log.Warn("replication connection closed", "slot", m.cfg.Slot, "why", cause)
			m.connected.Store(false)
			_ = conn.Conn().Close() // an error means that it was broken already
		}
	}
}

// drain gives the reader time for the last changes of a server that shuts down, because a switchover may lose the slot.
// It returns errShutdown, or the cause of the end of ctx.
func (m *monitor) drain(ctx context.Context, q *queue) error {
	stall := shutdownStall
	if m.cfg.LeaveAtShutdown {
		stall = shutdownStallShort
	}
	deadline, tick, sessionsEnded := time.After(shutdownDrainMax), time.Tick(stall), m.requests.repeated
	for before, _ := q.progress(); ; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-sessionsEnded: // no commit can wait for a standby any more
			m.feedback.permit(math.MaxUint64)
			sessionsEnded = nil
		case <-deadline:
			return errShutdown
		case <-tick:
			takes, waiting := q.progress()
			if takes == before && waiting {
				return errShutdown
			}
			before = takes
		}
	}
}

// statusRequests detects the last phase of a shutdown, when all sessions have ended. Only in that phase does a server
// request another status right after receiving one. At other times it waits for half of wal_sender_timeout.
type statusRequests struct {
	within   time.Duration // less than half of wal_sender_timeout
	last     time.Time     // of the last request, by the server's clock
	repeated chan struct{} // has a token after two requests within that time
}

func (s *statusRequests) note(sent time.Time) {
	if sent.Sub(s.last).Abs() < s.within {
		signal(s.repeated)
	}
	s.last = sent
}

// isShuttingDown reports whether a server that was running has refused a connection because it shuts down.
func isShuttingDown(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code == codeCannotConnectNow
}
