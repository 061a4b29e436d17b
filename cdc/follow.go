package cdc

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/row"
)

// errStreamEnded means that the server ended the stream cleanly, as it does when it shuts down.
var errStreamEnded = errors.New("the server ended the stream")

// errDone ends a connection's goroutines after decoding has ended.
var errDone = errors.New("done")

// closeTimeout limits the time for the last messages on a connection.
const closeTimeout = 2 * time.Second

// follow streams over one connection until it or ctx ends. It returns nil if it has closed the stream to advance the
// slot.
func (r *Reader) follow(ctx context.Context) error {
	opening, cancel := context.WithTimeout(ctx, r.cfg.ReceiveTimeout)
	defer cancel()
	catalog, err := Connect(opening, r.cfg)
	if err != nil {
		return err
	}
	defer closeConn(catalog.PgConn())
	conn, wire, err := connectStream(opening, r.cfg)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	if r.streamed, err = r.newStreamed(conn, catalog); err != nil {
		return err
	}
	defer r.streamed.close()
	m := &monitor{Reader: r, application: conn.ParameterStatus("application_name")}
	defer m.close()
	interval, err := r.start(opening, conn, catalog, m)
	if err != nil {
		return err
	}
	if !r.connected.Swap(true) {
		r.log.Info("replication started", "slot", r.cfg.Slot, "from", r.assembler.position.EndLSN.String())
	}
	r.assembler.resolve = func(ctx context.Context, definition []byte, newLabels bool) (*row.Schema, hiddenColumns, error) {
		return r.resolve(ctx, catalog, definition, newLabels)
	}
	r.assembler.awaitCommit = func(ctx context.Context, xid uint32) (pglogrepl.LSN, error) {
		ctx, cancel := context.WithTimeout(ctx, r.cfg.ReceiveTimeout) // the stream waits for it
		defer cancel()
		return awaitCommit(ctx, catalog, xid)
	}
	r.assembler.convert = func(ctx context.Context, prefix string, content []byte) ([]byte, error) {
		return messageText(ctx, catalog, prefix, content)
	}
	if err := r.stream(ctx, conn, wire, m, interval); !errors.Is(err, errAdvance) {
		return err
	}
	closeConn(conn)
	return m.advance(ctx)
}

// closeConn closes a connection. It informs the server, so that the slot is free at once.
func closeConn(conn *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = conn.Close(ctx) // an error means that the connection was broken already
	select {
	case <-conn.CleanupDone():
	case <-ctx.Done(): // after an interrupted query, pgconn waits 15 seconds for a silent server to cancel it
		_ = conn.Conn().Close()
	}
}

// start checks that the server and the slot are those that the stream belongs to, and starts the stream. It returns the
// longest time between two status messages.
func (r *Reader) start(ctx context.Context, conn *pgconn.PgConn, catalog *pgx.Conn, m *monitor) (time.Duration, error) {
	state, err := readState(ctx, r.cfg, conn, catalog)
	if err != nil {
		return 0, err
	}
	slot := state.Slot
	if slot == nil {
		return 0, fmt.Errorf("slot %s: %w", r.cfg.Slot, ErrSlotMissing)
	}
	if err := slot.usable(state.Database); err != nil {
		return 0, err
	}
	if err := r.recognize(state); err != nil {
		return 0, err
	}
	at := r.assembler.position
	// If a part of a transaction is durable, everything that was committed before it is durable, too.
	if known := max(at.CommitLSN, at.EndLSN, pglogrepl.LSN(r.feedback.acknowledged.Load())); at != (Start{}) && slot.ConfirmedFlush > known {
		return 0, fmt.Errorf("slot %s: confirmed up to %s, but the journal has transactions up to %s: %w", slot.Name, slot.ConfirmedFlush, known, ErrSlotAhead)
	}
	timeout, err := senderTimeout(ctx, catalog)
	if err != nil {
		return 0, err
	}
	if m.server, err = serverStart(ctx, catalog); err != nil {
		return 0, err
	}
	// The stream starts at the last transaction, not after it. Receiving that transaction again proves that the source
	// still has the changes that were already read.
	if err := startReplication(ctx, conn, r.cfg, at.CommitLSN, r.streamed != nil); err != nil {
		return 0, err
	}
	// The last message of the previous connection may have moved the slot in the meantime.
	if slot, err = ReadSlot(ctx, catalog, r.cfg.Slot); err != nil {
		return 0, err
	}
	r.assembler.connected(slot.ConfirmedFlush)
	r.feedback.withhold(slot.ConfirmedFlush)
	r.feedback.permit(0)
	m.sender = slot.ActivePID
	interval := min(statusIntervalMax, r.cfg.ReceiveTimeout/3)
	if timeout > 0 {
		interval = min(interval, timeout/3)
	}
	return interval, nil
}

func startReplication(ctx context.Context, conn *pgconn.PgConn, cfg Config, from pglogrepl.LSN, streaming bool) error {
	version, err := serverVersion(conn)
	if err != nil {
		return err
	}
	args := []string{"proto_version '1'", "publication_names '" + strings.ReplaceAll(quoteIdentifier(cfg.Publication), "'", "''") + "'"}
	if version >= 140000 {
		args = append(args, "messages 'true'")
	}
	if streaming {
		if err := limitBlocks(ctx, conn); err != nil {
			return err
		}
		args[0] = "proto_version '2'"
		args = append(args, "streaming 'on'")
	}
	err = pglogrepl.StartReplication(ctx, conn, cfg.Slot, from, pglogrepl.StartReplicationOptions{
		Mode: pglogrepl.LogicalReplication, PluginArgs: args,
	})
	if err != nil {
		return fmt.Errorf("start replication at %s: %w", from, err)
	}
	return nil
}

// senderTimeout returns the server's wal_sender_timeout; 0 means none.
func senderTimeout(ctx context.Context, conn *pgx.Conn) (time.Duration, error) {
	var millis int64
	err := conn.QueryRow(ctx, `SELECT setting::bigint FROM pg_settings WHERE name = 'wal_sender_timeout'`).Scan(&millis)
	if err != nil {
		return 0, fmt.Errorf("read wal_sender_timeout: %w", err)
	}
	return time.Duration(millis) * time.Millisecond, nil
}

// stream runs the parts of a connection: receiving, feedback, the monitor, and, in this goroutine, decoding.
func (r *Reader) stream(ctx context.Context, conn *pgconn.PgConn, wire *wire, m *monitor, interval time.Duration) error {
	running, cancel := context.WithCancelCause(ctx)
	defer cancel(errDone)
	q := newQueue(r.cfg.QueueBytes)
	m.requests = statusRequests{within: interval, repeated: make(chan struct{}, 1)}
	received, sent, decoded := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(received)
		err := r.receive(running, conn, wire, q, &m.requests)
		q.close(cmp.Or(context.Cause(running), err))
	}()
	go func() {
		defer close(sent)
		if err := r.feedback.run(running, conn, interval, r.cfg.ReceiveTimeout); err != nil {
			cancel(err)
		}
	}()
	var watching sync.WaitGroup
	watching.Go(func() { m.watch(running, cancel, conn, q, decoded) })
	watching.Go(func() { m.leaveFrozen(running, conn) })
	err := r.decode(ctx, running, q)
	close(decoded)
	cancel(errDone)
	watching.Wait()
	// Reading is interrupted; writing ends by itself, within its deadline.
	deadlineErr := conn.Conn().SetReadDeadline(time.Now())
	if writeErr := conn.Conn().SetWriteDeadline(time.Now().Add(closeTimeout)); deadlineErr == nil {
		deadlineErr = writeErr
	}
	<-received
	<-sent
	if ctx.Err() != nil && deadlineErr == nil {
		if sendErr := m.confirmLast(conn); sendErr != nil {
			r.log.Debug("last status not sent", "error", sendErr)
		}
	}
	return err
}

// receive moves frames from the connection to the queue until the connection or ctx ends. It returns why.
func (r *Reader) receive(ctx context.Context, conn *pgconn.PgConn, wire *wire, q *queue, requests *statusRequests) error {
	rc := receiver{read: wire.stream}
	for {
		if err := conn.Conn().SetReadDeadline(time.Now().Add(r.cfg.ReceiveTimeout)); err != nil {
			return fmt.Errorf("receive: %w", err)
		}
		if ctx.Err() != nil { // checked after the deadline was set, because the code that ends ctx then sets one in the past
			return context.Cause(ctx)
		}
		frames, err := rc.next()
		if len(frames) > 0 {
			r.feedback.heard.Store(true)
			r.answerKeepalives(frames, requests)
			if !q.push(ctx.Done(), frames) {
				return context.Cause(ctx)
			}
		}
		if err != nil {
			return fmt.Errorf("receive: %w", err)
		}
	}
}

// answerKeepalives triggers a status message if the server asks for one. That cannot wait until the frame is decoded.
func (r *Reader) answerKeepalives(frames []byte, requests *statusRequests) {
	for len(frames) > 0 {
		kind, body, rest := splitFrame(frames)
		frames = rest
		if kind == frameCopyData && len(body) == 18 && body[0] == pglogrepl.PrimaryKeepaliveMessageByteID && body[17] != 0 {
			requests.note(microsToTime(int64(binary.BigEndian.Uint64(body[9:]))))
			r.feedback.status()
		}
	}
}

// decode turns the content of the queue into deliveries until the queue's connection or ctx ends. It takes everything
// that waits. When the queue is empty, it delivers the transactions that are complete.
func (r *Reader) decode(ctx, running context.Context, q *queue) error {
	var segments [][]byte
	var keepalive bool
	for {
		var err error
		segments, err = q.take(segments)
		if len(segments) == 0 {
			if ferr := r.assembler.flush(ctx, false); ferr != nil {
				return ferr
			}
			r.feedback.delivered(r.assembler.reached)
			if keepalive {
				keepalive = false
				r.feedback.answered()
			}
			if err != nil {
				return err
			}
			r.gatherer.wait(running)
			select {
			case <-q.ready:
				continue
			case <-running.Done():
				return context.Cause(running)
			}
		}
		for _, segment := range segments {
			answered, err := r.decodeFrames(ctx, segment)
			if err != nil {
				return err
			}
			keepalive = keepalive || answered
		}
		r.feedback.delivered(r.assembler.reached)
	}
}

// decodeFrames passes the messages in b to the assembler, and reports whether a keepalive was among them.
func (r *Reader) decodeFrames(ctx context.Context, b []byte) (keepalive bool, err error) {
	var m message
	for len(b) > 0 {
		kind, body, rest := splitFrame(b)
		b = rest
		switch kind {
		case frameCopyData:
			if len(body) == 0 {
				return keepalive, fmt.Errorf("%w: empty copy data", ErrProtocol)
			}
			switch body[0] {
			case pglogrepl.XLogDataByteID:
				err = r.decodeData(ctx, body[1:], &m)
			case pglogrepl.PrimaryKeepaliveMessageByteID:
				keepalive = true
				err = r.decodeKeepalive(body[1:])
			default:
				err = fmt.Errorf("%w: copy data of kind %q", ErrProtocol, body[0])
			}
		case frameError:
			var response pgproto3.ErrorResponse
			if err = response.Decode(body); err == nil {
				err = r.streamError(pgconn.ErrorResponseToPgError(&response))
			}
		case frameCopyDone:
			err = errStreamEnded
		case frameNotice, frameParameterStatus, frameCommandComplete, frameReadyForQuery:
		default:
			err = fmt.Errorf("%w: frame of kind %q", ErrProtocol, kind)
		}
		if err != nil {
			return keepalive, err
		}
	}
	return keepalive, nil
}

// decodeData decodes the payload of an XLogData message: position, server WAL end and clock, then the plugin's
// message.
func (r *Reader) decodeData(ctx context.Context, b []byte, m *message) error {
	const header = 24
	if len(b) < header {
		return fmt.Errorf("%w: log data of %d bytes", ErrProtocol, len(b))
	}
	lsn, sent := binary.BigEndian.Uint64(b), int64(binary.BigEndian.Uint64(b[16:]))
	r.sent.Store(sent)
	broadcast.Raise(&r.received, lsn)
	broadcast.Raise(&r.walEnd, binary.BigEndian.Uint64(b[8:]))
	if r.streamed.takes(b[header:]) {
		return r.streamed.receive(ctx, b[header:], pglogrepl.LSN(lsn), sent)
	}
	if err := decodeMessage(b[header:], m); err != nil {
		return fmt.Errorf("at %s: %w", pglogrepl.LSN(lsn), err)
	}
	return r.assembler.message(ctx, m, pglogrepl.LSN(lsn), len(b)-header, sent)
}

func (r *Reader) decodeKeepalive(b []byte) error {
	k, err := pglogrepl.ParsePrimaryKeepaliveMessage(b)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	r.sent.Store(int64(binary.BigEndian.Uint64(b[8:])))
	broadcast.Raise(&r.received, uint64(k.ServerWALEnd))
	broadcast.Raise(&r.walEnd, uint64(k.ServerWALEnd))
	r.keepalive.Store(&Keepalive{WALEnd: k.ServerWALEnd, Time: time.Now()})
	return r.assembler.keepalive(k.ServerWALEnd, k.ReplyRequested)
}

// resolve turns a Relation message into a registered table definition. It reads the catalog each time, because a
// primary key may change without the message changing. It calls the registrar only if the definition is new.
func (r *Reader) resolve(ctx context.Context, catalog *pgx.Conn, definition []byte, newLabels bool) (*row.Schema, hiddenColumns, error) {
	rel, err := decodeRelation(definition)
	if err != nil {
		return nil, nil, err
	}
	known := r.schemas.Versions(rel.oid)
	asking, cancel := context.WithTimeout(ctx, r.cfg.ReceiveTimeout) // the stream waits for it
	defer cancel()
	if tx := r.assembler.open; tx != nil {
		if err := awaitMigration(asking, catalog, rel.oid, tx.XID); err != nil {
			return nil, nil, fmt.Errorf("wait until the change of %s.%s is visible, as after a synchronous standby has it: %w", rel.namespace, rel.name, err)
		}
	}
	table, hidden, err := describe(asking, catalog, r.cfg, r.assembler.open, rel, known, newLabels)
	if err != nil {
		return nil, nil, fmt.Errorf("describe %s.%s: %w", rel.namespace, rel.name, err)
	}
	if known := r.registered[rel.oid]; known != nil && sameDefinition(known, table) {
		return known, hidden, nil
	}
	registered, err := r.schemas.Register(ctx, table)
	if err != nil {
		return nil, nil, fatal{fmt.Errorf("register %s: %w", table.QualifiedName(), err)}
	}
	r.registered[rel.oid] = registered
	return registered, hidden, nil
}

// sameDefinition reports whether definitions are equal, except for what the stream does not describe.
func sameDefinition(registered, described *row.Schema) bool {
	plain := *registered
	plain.ID, plain.Version, plain.Unsent = described.ID, described.Version, described.Unsent
	plain.Era, plain.Heirs = described.Era, described.Heirs
	return reflect.DeepEqual(&plain, described)
}
