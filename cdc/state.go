package cdc

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// State has the facts that identify the source. Reading it changes nothing.
type State struct {
	SystemID      string // of the cluster, decimal, 64 bits
	ControlID     string // SystemID as pg_control_system returns it; "" if that is not available
	Timeline      int32
	Database      string
	DatabaseOID   uint32 // changes if the database is dropped and created again
	ServerVersion int    // 150004 for 15.4
	Flush         pglogrepl.LSN
	SegmentSize   uint64         // of the files of the server's log
	History       []Switch       // the earlier timelines that the server still knows, oldest first
	Slot          *Slot          // nil if the server has no slot with this name
	Publication   *PublicationID // nil if the database has no publication with this name
}

// Switch is the end of a timeline. From there the server continued on a later one.
type Switch struct {
	Timeline int32
	End      pglogrepl.LSN
}

// PublicationID distinguishes a publication from others of the same name.
type PublicationID struct {
	OID   uint32
	Owner string
}

// Left returns where the server's history left a timeline for the next, or false if the timeline is not part of its
// history.
func (s *State) Left(timeline int32) (pglogrepl.LSN, bool) {
	for _, sw := range s.History {
		if sw.Timeline == timeline {
			return sw.End, true
		}
	}
	return 0, false
}

// Look reads the state of the source. If the server is in recovery, it returns ErrStandby, because the state is about
// to change.
func Look(ctx context.Context, cfg Config) (*State, error) {
	cfg = cfg.withDefaults()
	catalog, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer closeConn(catalog.PgConn())
	conn, _, err := connectReplication(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer closeConn(conn)
	return readState(ctx, cfg, conn, catalog)
}

// readState is Look over open connections.
func readState(ctx context.Context, cfg Config, conn *pgconn.PgConn, catalog *pgx.Conn) (*State, error) {
	system, err := pglogrepl.IdentifySystem(ctx, conn)
	if err != nil {
		return nil, fmt.Errorf("identify system: %w", err)
	}
	s := &State{SystemID: system.SystemID, Timeline: system.Timeline, Database: system.DBName}
	if s.ServerVersion, err = serverVersion(conn); err != nil {
		return nil, err
	}
	var standby bool
	err = catalog.QueryRow(ctx, `SELECT pg_is_in_recovery(), d.oid FROM pg_database d WHERE d.datname = current_database()`).
		Scan(&standby, &s.DatabaseOID)
	if err != nil {
		return nil, fmt.Errorf("read database: %w", err)
	}
	if standby {
		return nil, fmt.Errorf("system %s timeline %d: %w", s.SystemID, s.Timeline, ErrStandby)
	}
	err = catalog.QueryRow(ctx, `SELECT pg_current_wal_flush_lsn()::text, (SELECT setting::bigint FROM pg_settings WHERE name = 'wal_segment_size')`).
		Scan(&s.Flush, &s.SegmentSize)
	if err != nil {
		return nil, fmt.Errorf("read the end of the log: %w", err)
	}
	if s.ControlID, err = controlID(ctx, catalog); err != nil {
		return nil, err
	}
	if s.History, err = timelineHistory(ctx, conn, s.Timeline); err != nil {
		return nil, err
	}
	if s.Slot, err = ReadSlot(ctx, catalog, cfg.Slot); err != nil && !errors.Is(err, ErrSlotMissing) {
		return nil, err
	}
	if s.Publication, err = readPublicationID(ctx, catalog, cfg.Publication); err != nil {
		return nil, err
	}
	return s, nil
}

// readPublicationID returns nil if no publication has this name. Unlike readPublication, it does not list the tables,
// for which newer servers wait while a migration has locked one.
func readPublicationID(ctx context.Context, conn *pgx.Conn, name string) (*PublicationID, error) {
	var id PublicationID
	err := conn.QueryRow(ctx, `SELECT oid, pg_get_userbyid(pubowner)::text FROM pg_publication WHERE pubname = $1`, name).Scan(&id.OID, &id.Owner)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read publication %s: %w", name, err)
	}
	return &id, nil
}

// timelineHistory returns the timelines before the given one. If the server no longer has the file, it returns none and
// no error.
func timelineHistory(ctx context.Context, conn *pgconn.PgConn, timeline int32) ([]Switch, error) {
	if timeline <= 1 {
		return nil, nil
	}
	file, err := pglogrepl.TimelineHistory(ctx, conn, timeline)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == "58P01" {
		return nil, nil // the file is not there
	}
	if err != nil {
		return nil, fmt.Errorf("read history of timeline %d: %w", timeline, err)
	}
	history, err := parseHistory(file.Content)
	if err != nil {
		return nil, fmt.Errorf("read history of timeline %d: %w", timeline, err)
	}
	return history, nil
}

// parseHistory reads a timeline history file: lines of a timeline, where it was left, and why.
func parseHistory(content []byte) (history []Switch, err error) {
	lines := bufio.NewScanner(bytes.NewReader(content))
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if len(fields) < 2 {
			return nil, fmt.Errorf("%w: line %q", ErrProtocol, lines.Text())
		}
		timeline, err := strconv.ParseInt(fields[0], 10, 32)
		if err != nil {
			return nil, fmt.Errorf("%w: line %q: %w", ErrProtocol, lines.Text(), err)
		}
		end, err := pglogrepl.ParseLSN(fields[1])
		if err != nil {
			return nil, fmt.Errorf("%w: line %q: %w", ErrProtocol, lines.Text(), err)
		}
		history = append(history, Switch{Timeline: int32(timeline), End: end})
	}
	return history, lines.Err()
}
