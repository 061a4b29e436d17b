package cdc

import (
	"context"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Change is one change of one row, one TRUNCATE of one table (a TRUNCATE of n tables is n changes), or one
// logical message.
type Change struct {
	Op     event.Op
	Schema *row.Schema // as the SchemaRegistrar gave it; nil for a Message
	// Before has what the server sent of the row as it was. Under REPLICA IDENTITY FULL it is the whole row. Otherwise
	// it has the columns of the replica identity if they changed or the row was deleted (the others are null), else it
	// is nil.
	Before row.Row
	// After is the row as it is; nil for Delete, Truncate and Message. Values of TOASTed columns that an
	// update did not touch are row.Unchanged.
	After   row.Row
	Prefix  string // of a Message
	Content []byte // of a Message
	Place   event.LogPlace
	// Partition is the OID of the row's partition, at least in the first change of each partition on a connection.
	// Otherwise it is 0.
	Partition uint32
}

// Transaction is a committed transaction, or one bounded part of one that is larger than a Delivery. A logical message
// that was sent outside of its transaction is a Transaction of its own with XID 0; its CommitTime is the server's clock
// when it was sent. With a replication origin, CommitTime is also that clock, or the time of a later commit. A
// transaction without changes of captured tables is not delivered.
type Transaction struct {
	event.Transaction          // EndLSN is 0 unless Last
	First             uint32   // ordinal of Changes[0] in the transaction
	Changes           []Change // may be empty in the last part
	Last              bool     // the transaction ends with this part
}

// Delivery has the transactions that were waiting when it was made, limited by Config.BatchBytes and BatchChanges. Its
// rows share memory that is never reused, so it may be kept for as long as it is needed.
type Delivery struct {
	Transactions []Transaction // in commit order; only the last may be incomplete
	// WALEnd, unless 0, is a position before which everything committed has been delivered, in this Delivery or an
	// earlier one.
	WALEnd pglogrepl.LSN
	// AcknowledgeNow means that the server asks for an acknowledgement. It cannot shut down until WALEnd is
	// acknowledged. A caller that otherwise acknowledges the end of an idle log only now and then should do it at once.
	AcknowledgeNow bool
}

// Start is the position from which a Reader continues: the end of what its caller has made durable. The zero Start is
// the slot's own position.
type Start struct {
	CommitLSN pglogrepl.LSN // of the last transaction that is durable, in whole or in part
	Ordinal   uint32        // how many of its changes are durable; not used if Complete
	Complete  bool          // its end is durable
	// Through is the place of the last durable change, if Complete is false. Without it the reader uses Ordinal, which
	// is wrong if the publication changed while the transaction was open.
	Through event.LogPlace
	// XID and CommitTime belong to the same transaction. A source that was restored may have another one at the same
	// position.
	XID        uint32
	CommitTime time.Time
	// Gap reports that the last transaction is the caller's own record of a gap, which the source never sends.
	Gap bool
	// EndLSN is the end of the last complete transaction, or a later position that was acknowledged because
	// nothing before it was missing. A slot that is ahead of it is refused (ErrSlotAhead), so every position
	// passed to Acknowledge must be durable first.
	EndLSN pglogrepl.LSN
}

// has reports whether the transaction at commit is durable as a whole. If not, changes is the number of its changes
// that are.
func (s Start) has(commit pglogrepl.LSN) (all bool, changes uint32) {
	switch {
	case commit < s.CommitLSN:
		return true, 0
	case commit > s.CommitLSN:
		return false, 0
	case s.Complete:
		return true, 0
	default:
		return false, s.Ordinal
	}
}

// is reports whether tx, whose position is CommitLSN, is the transaction that is durable.
func (s *Start) is(tx *event.Transaction) bool {
	return tx.XID == s.XID && tx.CommitTime.Equal(s.CommitTime)
}

// SchemaRegistrar gives a table definition its ID and version. Register is called when a table's changes are
// first seen and whenever its definition changes, before the Delivery with the first such change. It must not
// modify s.
type SchemaRegistrar interface {
	Register(ctx context.Context, s *row.Schema) (*row.Schema, error)
	// Versions returns the registered definitions of a table.
	Versions(oid uint32) []*row.Schema
}
