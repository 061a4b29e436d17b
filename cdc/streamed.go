package cdc

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// The limits of what is streamed on one connection at a time. Beyond them the reader falls back to protocol 1.
const (
	streamedMax        = 64
	subtransactionsMax = 1 << 18
)

// recordHeader is the size of what precedes a message in a spool: its position, its (sub)transaction and its length.
const recordHeader = 8 + 4 + 4

// streamed holds the transactions that a server sends before their commit, in blocks between other transactions. At the
// commit, the assembler gets the messages that protocol 1 would have sent. Nothing else sees them before.
//
// Keepalives and acknowledgements need no special treatment. They refer to commits, and a slot retains the whole log of
// a transaction that commits later. So the next connection receives such a transaction from its beginning.
type streamed struct {
	to    *assembler
	space spoolSpace
	// anyAborted reports whether one of these subtransactions was rolled back, or may have been.
	anyAborted func(ctx context.Context, xids []uint32) (bool, error)
	openSieve  func(context.Context, uint32) (Sieve, *row.Schema, error) // may be nil
	unsifted   unsifted

	open            map[uint32]*streamedTransaction // by XID
	block           *streamedTransaction            // whose block is being received; nil between blocks
	subtransactions int                             // of all open ones
}

// streamedTransaction is a transaction that the server has begun to stream, and has not yet committed or aborted.
type streamedTransaction struct {
	xid     uint32
	origin  bool // it has a replication origin
	spool   spool
	aborted map[uint32]bool   // has each subtransaction with spooled changes; true if it was rolled back
	tables  map[uint32]uint64 // by OID, the described.order of the last Relation message
	sifted  map[uint32]*siftedTable
}

// takes reports whether a message belongs to a streamed transaction, so that receive must process it. s may be nil.
func (s *streamed) takes(b []byte) bool {
	return s != nil && len(b) > 0 && (s.block != nil || b[0] == kindStreamStart || b[0] == kindStreamAbort || b[0] == kindStreamCommit)
}

// receive processes one message. at is the position of its record in the log, and sent the server's clock.
func (s *streamed) receive(ctx context.Context, b []byte, at pglogrepl.LSN, sent int64) error {
	if s.block != nil {
		return s.inBlock(ctx, b, at)
	}
	var m message
	if err := decodeMessage(b, &m); err != nil {
		return fallBack{err}
	}
	switch m.kind {
	case kindStreamStart:
		if err := s.start(m.xid, m.first); err != nil {
			return err
		}
		return s.to.flush(ctx, false) // blocks may follow each other for long, and do not fill a Delivery
	case kindStreamAbort:
		s.abort(m.xid, m.subXID)
		return nil
	default:
		return s.commit(ctx, &m, sent)
	}
}

func (s *streamed) start(xid uint32, first bool) error {
	tx := s.open[xid]
	switch {
	case first != (tx == nil) || s.to.open != nil:
		return fallBack{fmt.Errorf("a block of transaction %d is out of order", xid)}
	case first && len(s.open) == streamedMax:
		return fallBack{fmt.Errorf("more than %d large transactions are open", streamedMax)}
	case first:
		tx = &streamedTransaction{xid: xid, spool: spool{space: &s.space}, aborted: map[uint32]bool{}, tables: map[uint32]uint64{}}
		s.open[xid], tx.sifted = tx, map[uint32]*siftedTable{}
	}
	s.block = tx
	return nil
}

// inBlock spools a message of a block, without the XID that follows its kind.
func (s *streamed) inBlock(ctx context.Context, b []byte, at pglogrepl.LSN) error {
	tx, d := s.block, cursor{rest: b[1:]}
	xid := d.uint32()
	switch b[0] {
	case kindStreamStop:
		err := s.sift(ctx)
		s.block = nil
		return err
	case kindOrigin:
		tx.origin = true
		return nil
	case kindType:
		return nil
	case kindMessage:
		// A logical message has the XID of the top-level transaction, so it would survive a subtransaction's rollback.
		return fallBack{fmt.Errorf("transaction %d has a logical message", tx.xid)}
	case kindRelation:
		definition := d
		tx.tables[definition.uint32()] = s.to.nextOrder()
	case kindInsert, kindUpdate, kindDelete, kindTruncate:
		if err := s.note(tx, xid); err != nil {
			return err
		}
	default:
		d.fail("unknown kind")
	}
	if d.failed != "" {
		return fallBack{fmt.Errorf("message %q in a block of transaction %d: %s", b[0], tx.xid, d.failed)}
	}
	var header [recordHeader]byte
	binary.BigEndian.PutUint64(header[:], uint64(at))
	binary.BigEndian.PutUint32(header[8:], xid)
	binary.BigEndian.PutUint32(header[12:], uint32(1+len(d.rest)))
	return s.hold(ctx, header[:], b[:1], d.rest)
}

// note records that xid has a change in tx.
func (s *streamed) note(tx *streamedTransaction, xid uint32) error {
	if _, known := tx.aborted[xid]; known || xid == tx.xid {
		return nil
	}
	if s.subtransactions == subtransactionsMax {
		return fallBack{fmt.Errorf("large transactions have more than %d subtransactions", subtransactionsMax)}
	}
	tx.aborted[xid] = false
	s.subtransactions++
	return nil
}

// abort processes the rollback of a transaction or of one subtransaction. Either may have sent no change.
func (s *streamed) abort(xid, sub uint32) {
	tx := s.open[xid]
	if tx == nil {
		return
	}
	if sub == xid {
		s.drop(tx)
	} else if _, known := tx.aborted[sub]; known {
		tx.aborted[sub] = true
	}
}

func (s *streamed) commit(ctx context.Context, m *message, sent int64) error {
	tx := s.open[m.xid]
	if tx == nil {
		return fallBack{fmt.Errorf("transaction %d ends without a block", m.xid)}
	}
	defer s.drop(tx)
	if err := s.checkRollbacks(ctx, tx); err != nil {
		return err
	}
	if err := s.to.begin(m.transaction()); err != nil {
		return err
	}
	if tx.origin || m.micros == 0 { // an origin that was set after the first block is not sent
		s.to.replaceOriginTime(microsToTime(sent))
	}
	if err := s.to.open.undone; err != nil {
		return err
	}
	// The server describes each table again for each streamed transaction. After the commit, it may rely on these
	// descriptions in other transactions, unless it has sent a newer one since.
	shared, own := s.to.tables, map[uint32]*described{}
	s.to.tables = own
	err := s.replay(ctx, tx)
	s.to.tables, s.to.lastDescribed = shared, 0
	if err != nil {
		return err
	}
	for oid, table := range own {
		if table.order = tx.tables[oid]; shared[oid] == nil || shared[oid].order < table.order {
			shared[oid] = table
		}
	}
	return s.to.commit(m.lsn, m.endLSN)
}

// checkRollbacks asks the server whether it has reported all rollbacks in a transaction. The server omits the rollback
// of a subtransaction whose changes it streamed from its own files, as it does after a new connection.
func (s *streamed) checkRollbacks(ctx context.Context, tx *streamedTransaction) error {
	var kept []uint32
	for xid, aborted := range tx.aborted {
		if !aborted {
			kept = append(kept, xid)
		}
	}
	if len(kept) == 0 {
		return nil
	}
	aborted, err := s.anyAborted(ctx, kept)
	if isRefusal(err) {
		return fallBack{err}
	}
	if aborted {
		return fallBack{fmt.Errorf("the server has not reported a rollback in transaction %d", tx.xid)}
	}
	return err
}

// anyAborted reports whether one of these subtransactions was rolled back, or is too old for the server to know.
func anyAborted(ctx context.Context, conn *pgx.Conn, xids []uint32) (aborted bool, err error) {
	// The stream has the low 32 bits of an XID. The full XID is the one nearest to the server's current XID.
	err = conn.QueryRow(ctx, `SELECT EXISTS (
		SELECT FROM unnest($1::bigint[]) xid, CAST(pg_snapshot_xmax(pg_current_snapshot())::text AS bigint) present
		 WHERE coalesce(pg_xact_status((present + (xid - present)::bit(32)::int)::text::xid8), 'aborted') = 'aborted')`, xids).Scan(&aborted)
	if err != nil {
		return false, fmt.Errorf("read the status of %d subtransactions: %w", len(xids), err)
	}
	return aborted, nil
}

// replay passes the spooled messages to the assembler, except for the changes that were rolled back.
func (s *streamed) replay(ctx context.Context, tx *streamedTransaction) error {
	var m message
	for offset := int64(0); ctx.Err() == nil; {
		records, next, err := tx.spool.read(offset)
		if err != nil {
			return fallBack{err}
		}
		if len(records) == 0 {
			return nil
		}
		for d := (cursor{rest: records}); len(d.rest) > 0; {
			at, xid := pglogrepl.LSN(d.uint64()), d.uint32()
			b := d.bytes(int(d.uint32()))
			if err := s.decodeSpooled(ctx, tx, b, &m); err != nil {
				return fallBack{fmt.Errorf("at %s: %w", at, err)}
			}
			if m.kind != kindRelation && tx.aborted[xid] {
				continue
			}
			if err := s.to.message(ctx, &m, at, len(b), 0); err != nil {
				return err
			}
		}
		offset = next
	}
	return context.Cause(ctx)
}

func (s *streamed) drop(tx *streamedTransaction) {
	tx.spool.close()
	s.subtransactions -= len(tx.aborted)
	delete(s.open, tx.xid)
}

// close drops all transactions. s may be nil.
func (s *streamed) close() {
	if s == nil {
		return
	}
	for _, tx := range s.open {
		s.drop(tx)
	}
}
