package cdc

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// assembler turns decoded messages into deliveries. It groups changes into transactions, skips those that were
// delivered before, and cuts deliveries at the limits. It belongs to one goroutine and outlives connections.
type assembler struct {
	maxBytes   int
	maxChanges int
	resolve    func(ctx context.Context, definition []byte, newLabels bool) (*row.Schema, hiddenColumns, error)
	convert    func(ctx context.Context, prefix string, content []byte) ([]byte, error) // of messages; may be nil
	deliver    func(ctx context.Context, d *Delivery) error

	awaitCommit func(ctx context.Context, xid uint32) (pglogrepl.LSN, error) // called only for tables with enums

	position   Start          // up to which everything has been delivered
	reached    pglogrepl.LSN  // the highest delivered WALEnd or EndLSN; a new connection may lower it
	expectLast bool           // the transaction at position must be received again first: see recognize
	place      event.LogPlace // of the current message, if it is a change

	tables        map[uint32]*described // by OID, from the connection's Relation messages
	lastDescribed uint32                // the OID in the last Relation message since the last change
	descriptions  uint64                // the number of Relation messages
	values        []row.Value           // scratch space

	// The content of the next Delivery: closed transactions, whose changes come first, then the changes of the open
	// one.
	closed  []Transaction // Changes are filled in when the Delivery is made
	lengths []int         // the number of changes of each closed transaction
	changes []Change
	bytes   int           // the size of all changes
	hint    int           // the expected number of changes, from the last Delivery
	walEnd  pglogrepl.LSN // 0, or the highest position of a keepalive or a transaction without changes
	urgent  bool          // a keepalive asked for an answer

	estimates int // how many of the last closed transactions have an estimated time that can still be lowered

	open *openTransaction // nil outside of a transaction
	room openTransaction  // what open points to
}

// described is a table from a Relation message. It is resolved only at its first change, because the server also
// describes partitions, whose changes it sends as changes of the partitioned table.
type described struct {
	definition []byte
	order      uint64      // higher for a message that was received later
	schema     *row.Schema // without the hidden columns
	hidden     hiddenColumns

	labels      labelCheck
	labelsUntil pglogrepl.LSN // the labels include the effects of all commits before this position
}

// openTransaction is a transaction whose end has not been read.
type openTransaction struct {
	event.Transaction
	inDoubt []uint32 // tables that the next transaction must resolve again: see hideSuccessors

	skip      bool   // all of it has been delivered before
	delivered uint32 // the number of its changes that were delivered before; 0 if skip is true
	resumed   bool   // a part of it has been delivered
	replaying bool   // its next changes were delivered before: see resume
	ordinal   uint32 // of the next change
	waiting   int    // the number of its changes in assembler.changes
	bytes     int    // the size of these changes
	estimated bool   // see replaceOriginTime
	undone    error  // set if its time differs from the delivered one; an Origin message clears it
}

// connected resets the state of the previous connection. The server sends again what the slot has not confirmed.
func (a *assembler) connected(confirmed pglogrepl.LSN) {
	a.reached = min(a.reached, confirmed)
	// A message outside of a transaction has XID 0. It is not sent again, because the stream starts inside its record.
	a.expectLast = a.position.XID != 0 && !a.position.Gap && confirmed <= a.position.CommitLSN
	a.tables, a.estimates = map[uint32]*described{}, 0
	a.closed, a.lengths, a.changes, a.bytes, a.walEnd, a.urgent, a.open = nil, nil, nil, 0, 0, false, nil
}

// message processes one decoded message. at is the position of its record in the log, and size is its encoded length.
// sent is the server's clock when it was sent, in microseconds since 2000.
func (a *assembler) message(ctx context.Context, m *message, at pglogrepl.LSN, size int, sent int64) error {
	if m.kind == kindOrigin {
		a.replaceOriginTime(microsToTime(sent))
	}
	if a.open != nil && a.open.undone != nil {
		return a.open.undone
	}
	switch m.kind {
	case kindInsert, kindUpdate, kindDelete, kindTruncate, kindMessage:
		if a.place.LSN != at {
			a.place = event.LogPlace{LSN: at}
		}
		a.place.Nth++
	}
	switch m.kind {
	case kindInsert:
		return a.change(ctx, event.Insert, m, size)
	case kindUpdate:
		return a.change(ctx, event.Update, m, size)
	case kindDelete:
		return a.change(ctx, event.Delete, m, size)
	case kindBegin:
		return a.begin(m.transaction())
	case kindCommit:
		return a.commit(m.lsn, m.endLSN)
	case kindRelation:
		a.tables[m.relation] = &described{definition: bytes.Clone(m.definition), order: a.nextOrder()}
		a.lastDescribed = m.relation
	case kindTruncate:
		return a.truncate(ctx, m.relations, size)
	case kindMessage:
		return a.logicalMessage(ctx, m, size, microsToTime(sent))
	case kindStreamStart, kindStreamCommit:
		return fmt.Errorf("%w: transaction %d is streamed, which was not requested", ErrProtocol, m.xid)
	}
	return nil
}

// nextOrder returns the described.order of a Relation message that was just received.
func (a *assembler) nextOrder() uint64 {
	a.descriptions++
	return a.descriptions
}

func (a *assembler) begin(tx event.Transaction) error {
	if a.open != nil {
		return fmt.Errorf("%w: transaction %d begins inside transaction %d", ErrProtocol, tx.XID, a.open.XID)
	}
	undone := a.recognize(&tx)
	if undone != nil && (tx.CommitLSN != a.position.CommitLSN || tx.XID != a.position.XID) {
		return undone
	}
	a.expectLast = false
	skip, delivered := a.position.has(tx.CommitLSN)
	resumed := !skip && tx.CommitLSN == a.position.CommitLSN
	a.room = openTransaction{Transaction: tx, skip: skip, delivered: delivered, resumed: resumed, replaying: resumed, undone: undone}
	a.open, a.place = &a.room, event.LogPlace{}
	return nil
}

// resume reports whether the change at a.place, or the end of the transaction, is past the part that was delivered
// before. Ordinals continue after the delivered ones, however much of the transaction the source has sent again.
func (a *assembler) resume(tx *openTransaction, end bool) bool {
	through := a.position.Through
	switch {
	case !tx.replaying:
		return true
	case through.LSN == 0: // saved by a version without Through: only the count is known
		if tx.ordinal < tx.delivered {
			return false
		}
	case !end && a.place.Compare(through) <= 0:
		return false
	}
	tx.replaying = false
	tx.ordinal = max(tx.ordinal, tx.delivered)
	return true
}

// recognize checks that the server first resends the last delivered transaction, if the slot has not confirmed it. A
// source that was restored from an older copy and then written to has another transaction at that position, or none. A
// source that has this transaction also has all earlier ones.
func (a *assembler) recognize(tx *event.Transaction) error {
	if !a.expectLast {
		return nil
	}
	if tx.CommitLSN != a.position.CommitLSN || !a.position.is(tx) {
		return fmt.Errorf("received transaction %d at %s instead of transaction %d at %s: %w", tx.XID, tx.CommitLSN, a.position.XID, a.position.CommitLSN, ErrUndone)
	}
	return nil
}

func (a *assembler) commit(commit, end pglogrepl.LSN) error {
	tx := a.open
	if tx == nil || tx.CommitLSN != commit {
		return fmt.Errorf("%w: commit at %s of a transaction that did not begin", ErrProtocol, commit)
	}
	a.open = nil
	for _, oid := range tx.inDoubt {
		a.tables[oid].schema = nil
	}
	if tx.skip {
		a.reached = max(a.reached, end)
		return nil
	}
	if !a.resume(tx, true) {
		return fmt.Errorf("%w: transaction %d at %s has %d changes, but %d were received before",
			ErrProtocol, tx.XID, commit, tx.ordinal, tx.delivered)
	}
	if tx.ordinal == 0 && !tx.resumed {
		a.walEnd = max(a.walEnd, end) // without changes of captured tables: only progress
		return nil
	}
	tx.EndLSN = end
	a.close(tx)
	return nil
}

// close moves a transaction that has ended to the closed ones.
func (a *assembler) close(tx *openTransaction) {
	a.boundEstimates(tx)
	first := tx.ordinal - uint32(tx.waiting)
	a.closed = append(a.closed, Transaction{Transaction: tx.Transaction, First: first, Last: true})
	a.lengths = append(a.lengths, tx.waiting)
}

func (a *assembler) change(ctx context.Context, op event.Op, m *message, size int) error {
	table, err := a.table(ctx, m.relation)
	if err == nil {
		err = a.renewLabels(ctx, table, m.after)
	}
	if err != nil {
		return err
	}
	c := Change{Op: op, Schema: table.schema, Before: m.before, After: m.after}
	if a.lastDescribed != m.relation && table.schema.Partitioned { // the server describes the table, then the partition
		c.Partition = a.lastDescribed
	}
	a.lastDescribed = 0
	sent := max(len(table.schema.Columns), len(table.hidden))
	for _, r := range [2]row.Row{c.Before, c.After} {
		if r != nil && r.Len() != sent {
			return fmt.Errorf("%w: row of %d columns for %s, which has %d", ErrProtocol, r.Len(), c.Schema.QualifiedName(), sent)
		}
	}
	if table.hidden != nil {
		c.Before, c.After = table.hidden.row(c.Before, &a.values), table.hidden.row(c.After, &a.values)
	}
	return a.add(ctx, c, size)
}

func (a *assembler) truncate(ctx context.Context, relations []byte, size int) error {
	a.lastDescribed = 0
	for at := 0; at < len(relations); at += 4 {
		table, err := a.table(ctx, binary.BigEndian.Uint32(relations[at:]))
		if err != nil {
			return err
		}
		if err := a.append(Change{Op: event.Truncate, Schema: table.schema}, size); err != nil {
			return err
		}
		size = 0
	}
	return a.bound(ctx)
}

func (a *assembler) logicalMessage(ctx context.Context, m *message, size int, sent time.Time) (err error) {
	change := Change{Op: event.Message, Prefix: string(m.prefix), Content: m.content}
	if a.convert != nil {
		if change.Content, err = a.convert(ctx, change.Prefix, change.Content); err != nil {
			return err
		}
	}
	if m.transactional || a.open != nil {
		return a.add(ctx, change, size)
	}
	// A message outside of a transaction becomes a transaction of its own. Its position is the end of its record, where
	// the commit record of another transaction may begin. So its CommitLSN is one byte earlier.
	if err := a.begin(event.Transaction{CommitLSN: m.lsn - 1, CommitTime: sent}); err != nil {
		return err
	}
	if err := a.append(change, size); err != nil {
		return err
	}
	if err := a.commit(m.lsn-1, m.lsn); err != nil {
		return err
	}
	return a.bound(ctx) // after the commit, because the server would not resend the message to complete a part
}

func (a *assembler) table(ctx context.Context, oid uint32) (*described, error) {
	table := a.tables[oid]
	if table == nil {
		return nil, fmt.Errorf("%w: change of table %d, which was not described", ErrProtocol, oid)
	}
	if table.schema == nil {
		return table, a.describe(ctx, table)
	}
	return table, nil
}

// describe resolves a table. It is called again only for an unknown enum label, or for a table in inDoubt.
func (a *assembler) describe(ctx context.Context, table *described) error {
	schema, hidden, err := a.resolve(ctx, table.definition, table.schema != nil)
	if err == nil {
		table.schema, table.hidden, table.labels = schema, hidden, newLabelCheck(schema, hidden)
	}
	return err
}

// add appends a change to the open transaction, and delivers when a bound is reached.
func (a *assembler) add(ctx context.Context, c Change, size int) error {
	if err := a.append(c, size); err != nil {
		return err
	}
	return a.bound(ctx)
}

// append appends a change to the open transaction, unless it has been delivered.
func (a *assembler) append(c Change, size int) error {
	tx := a.open
	if tx == nil {
		return fmt.Errorf("%w: change %q outside of a transaction", ErrProtocol, byte(c.Op))
	}
	waits := !tx.skip && a.resume(tx, false)
	tx.ordinal++
	if !waits {
		return nil
	}
	c.Place = a.place
	if a.changes == nil {
		a.changes = make([]Change, 0, max(1, a.hint)) // as many as last time
	}
	a.changes = append(a.changes, c)
	tx.waiting++
	tx.bytes += size
	a.bytes += size
	return nil
}

// bound delivers while the waiting changes reach the limits of a Delivery.
func (a *assembler) bound(ctx context.Context) error {
	for len(a.changes) >= a.maxChanges || a.bytes >= a.maxBytes {
		if err := a.flush(ctx, len(a.closed) == 0); err != nil {
			return err
		}
	}
	return nil
}

// keepalive processes a keepalive. The server has read its log up to walEnd, and urgent means that it asks for an
// answer.
func (a *assembler) keepalive(walEnd pglogrepl.LSN, urgent bool) error {
	if a.open != nil {
		return nil
	}
	if a.expectLast && walEnd > a.position.CommitLSN {
		return fmt.Errorf("the log continues to %s without transaction %d at %s: %w", walEnd, a.position.XID, a.position.CommitLSN, ErrUndone)
	}
	a.walEnd = max(a.walEnd, walEnd)
	a.urgent = a.urgent || urgent
	return nil
}

// flush delivers the closed transactions. If cut is true, it also delivers the waiting changes of the open transaction.
// If there is nothing new to report, it does nothing.
func (a *assembler) flush(ctx context.Context, cut bool) error {
	if !cut && len(a.closed) == 0 && a.walEnd <= a.reached && !a.urgent {
		return nil
	}
	d := &Delivery{Transactions: a.closed, WALEnd: a.walEnd, AcknowledgeNow: a.urgent}
	from := 0
	for i, n := range a.lengths {
		d.Transactions[i].Changes = a.changes[from : from+n : from+n]
		from += n
	}
	rest := a.changes[from:]
	if cut {
		tx := a.open
		d.Transactions = append(d.Transactions, Transaction{
			Transaction: tx.Transaction, First: tx.ordinal - uint32(tx.waiting), Changes: rest,
		})
		tx.waiting, tx.bytes, tx.resumed = 0, 0, true
		rest = nil
	}
	if d.WALEnd <= a.reached && !a.urgent {
		d.WALEnd = 0
	}
	a.restart(rest)
	if err := a.deliver(ctx, d); err != nil {
		return err
	}
	a.delivered(d)
	return nil
}

// restart begins the next Delivery with the changes that wait for the end of their transaction.
func (a *assembler) restart(rest []Change) {
	a.closed, a.lengths, a.walEnd, a.urgent, a.bytes = nil, a.lengths[:0], 0, false, 0
	a.hint = max(len(a.changes), 2*len(rest))
	a.changes, a.estimates = nil, 0
	if len(rest) > 0 {
		a.changes = append(make([]Change, 0, a.hint), rest...)
		a.bytes = a.open.bytes
	}
}

// delivered advances the position to the end of d.
func (a *assembler) delivered(d *Delivery) {
	a.reached = max(a.reached, d.WALEnd)
	if len(d.Transactions) == 0 {
		return
	}
	for i := len(d.Transactions) - 1; i >= 0; i-- {
		if tx := &d.Transactions[i]; tx.Last {
			a.position.EndLSN = tx.EndLSN
			break
		}
	}
	last := &d.Transactions[len(d.Transactions)-1]
	a.position.CommitLSN = last.CommitLSN
	a.position.Ordinal = last.First + uint32(len(last.Changes))
	a.position.Complete, a.position.Gap = last.Last, false
	a.position.Through = event.LogPlace{}
	if !last.Last {
		a.position.Through = last.Changes[len(last.Changes)-1].Place
	}
	a.position.XID, a.position.CommitTime = last.XID, last.CommitTime
	a.reached = max(a.reached, a.position.EndLSN)
}
