package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// lineReceive is the name of the workload that is the limit of everything that reads the stream.
const lineReceive = "receive"

func prepareReceive(ctx context.Context, r *round) error {
	return execAll(ctx, r.database.url, fmt.Sprintf("SELECT pg_create_logical_replication_slot('%s', 'pgoutput')", r.slot(lineReceive)))
}

// slot returns the name of a workload's slot. Slots belong to the server, so the name contains that of the run's
// database.
func (r *round) slot(workload string) string { return r.database.name + "_" + workload }

func measureReceive(ctx context.Context, r *round) ([]sample, error) {
	report, err := r.worker(ctx, "receive", task{Source: r.database.url, Slot: r.slot(lineReceive), Mark: r.backlog.mark})
	if err != nil {
		return nil, err
	}
	p := report.Phases[0]
	if p.Operations != r.backlog.changes {
		return nil, fmt.Errorf("received %d changes, the backlog has %d", p.Operations, r.backlog.changes)
	}
	return []sample{p.sample(lineReceive, fmt.Sprintf("pgoutput to nothing; %d bytes a change", p.Bytes/p.Operations))}, nil
}

// receive reads the stream up to the transaction after the mark, and drops it.
func receive(ctx context.Context, t task) (r report, err error) {
	conn, err := connectReplication(ctx, t.Source)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, conn.Close(context.WithoutCancel(ctx))) }()
	watch, err := startWatch()
	if err != nil {
		return r, err
	}
	// These are the options of package cdc.
	if err := startReplication(ctx, conn, t.Slot, "proto_version '1'", "messages 'true'"); err != nil {
		return r, fmt.Errorf("start replication: %w", err)
	}
	changes, bytes, end := 0, 0, pglogrepl.LSN(0)
	for end <= t.Mark {
		message, err := conn.ReceiveMessage(ctx)
		if err != nil {
			return r, fmt.Errorf("receive: %w", err)
		}
		switch m := message.(type) {
		case *pgproto3.ErrorResponse:
			return r, fmt.Errorf("receive: %w", pgconn.ErrorResponseToPgError(m))
		case *pgproto3.CopyData:
			change, commit := look(m.Data)
			changes += change
			bytes += len(m.Data)
			end = max(end, commit)
		}
	}
	p, err := watch.stop(changes)
	if err != nil {
		return r, err
	}
	p.Bytes = bytes
	r.Phases = []phase{p}
	return r, pglogrepl.SendStandbyStatusUpdate(ctx, conn, pglogrepl.StandbyStatusUpdate{WALWritePosition: end})
}

// look parses a message of the stream. change is 1 for a changed row. For a commit, end is the position where its
// transaction ends.
func look(data []byte) (change int, end pglogrepl.LSN) {
	const header, commitEnd = 25, 10 // 'w', three positions; 'C', flags, the commit's position, its end
	if len(data) <= header || data[0] != pglogrepl.XLogDataByteID {
		return 0, 0
	}
	switch body := data[header:]; body[0] {
	case 'I', 'U', 'D':
		return 1, 0
	case 'C':
		if len(body) >= commitEnd+8 {
			return 0, pglogrepl.LSN(binary.BigEndian.Uint64(body[commitEnd:]))
		}
	}
	return 0, 0
}

// connectReplication opens a replication connection with a large read buffer.
func connectReplication(ctx context.Context, url string) (*pgconn.PgConn, error) {
	cfg, err := pgconn.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	cfg.RuntimeParams["replication"], cfg.RuntimeParams["timezone"] = "database", "UTC"
	cfg.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		return pgproto3.NewFrontend(bufio.NewReaderSize(r, 256<<10), w)
	}
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("connect for replication: %w", err)
	}
	return conn, nil
}

// startReplication makes a connection stream the publication from a slot, with more arguments for pgoutput.
func startReplication(ctx context.Context, conn *pgconn.PgConn, slot string, args ...string) error {
	return pglogrepl.StartReplication(ctx, conn, slot, 0, pglogrepl.StartReplicationOptions{
		Mode: pglogrepl.LogicalReplication, PluginArgs: append(args, "publication_names '"+publication+"'"),
	})
}
