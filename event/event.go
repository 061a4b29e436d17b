package event

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/row"
)

// Offset is a place in the journal: the sequence of a batch shifted left by 16, plus the index of the event in
// that batch. It is the version number that sinks compare. It always fits 63 bits. Zero means "before everything".
type Offset uint64

// NewOffset returns the offset of event index in batch sequence.
func NewOffset(sequence uint64, index int) Offset { return Offset(sequence<<16 | uint64(index)) }

// MaxBatchEvents is how many events one batch may hold: the index has 16 bits.
const MaxBatchEvents = 1 << 16

// Sequence returns the sequence of the batch.
func (o Offset) Sequence() uint64 { return uint64(o) >> 16 }

// Index returns the index inside the batch.
func (o Offset) Index() int { return int(o & 0xffff) }

// String prints sequence and index: "812.3".
func (o Offset) String() string { return fmt.Sprintf("%d.%d", o.Sequence(), o.Index()) }

// ParseOffset reads an offset as JSON has it, "53215235", or as String prints it, "812.3".
func ParseOffset(text string) (Offset, error) {
	if n, err := strconv.ParseUint(text, 10, 63); err == nil {
		return Offset(n), nil
	}
	first, second, _ := strings.Cut(text, ".")
	sequence, errSequence := strconv.ParseUint(first, 10, 47)
	index, errIndex := strconv.ParseUint(second, 10, 16)
	if errSequence != nil || errIndex != nil {
		return 0, fmt.Errorf("%q: want an offset such as 53215235 or 812.3", text)
	}
	return NewOffset(sequence, int(index)), nil
}

// Op is the kind of a change.
type Op byte

// The kinds of changes.
const (
	Insert   Op = 'I'
	Update   Op = 'U'
	Delete   Op = 'D'
	Truncate Op = 'T'
	Message  Op = 'M' // pg_logical_emit_message
	Gap      Op = 'G' // changes between the event before it and this one are missing in the journal
	// Existing is not a change, and is never in the journal: it is a row that its table has at Offset. The Transaction has
	// the position of the row's last change or load, and the time at which the rows were requested.
	Existing Op = 'E'
)

// Transaction describes the transaction that an event belongs to.
type Transaction struct {
	XID        uint32
	CommitLSN  pglogrepl.LSN // Begin.FinalLSN: where the commit record starts. Orders transactions.
	EndLSN     pglogrepl.LSN // where the commit record ends; 0 while the end of a large transaction has not been read
	CommitTime time.Time     // the source's clock, microseconds
	// Context is the JSON object that the transaction passed to lanternist.context, or nil if it did not call
	// that function. See the type Context.
	Context []byte
	// Count is how many changes of the transaction the journal has, without those that are derived or only give its
	// Context. It is 0 if that is not known, because the transaction is in more than one batch.
	Count uint32
	// Recovered reports that no application made the transaction. Its changes are differences that the daemon found
	// between its copy of a table and the source, and its time is when they were found.
	Recovered bool
}

// Event is one change of one row, one TRUNCATE of one table, one logical message, or a gap: see GapOf.
type Event struct {
	Offset      Offset       // 0 until it is in the journal
	Transaction *Transaction // shared by all events of the transaction in one batch
	Ordinal     uint32       // place in the transaction, from 0
	// Derived reports that the change does not come from the source. It is a change of an internal table, derived from
	// the change directly before it, and has the ordinal of that change, so its ID too.
	Derived bool
	Op      Op
	Schema  *row.Schema // of Before and After; nil for a Message and a Gap
	// Before is the row before the change. BeforeComplete reports whether it is complete, because the mirror had the
	// row. Otherwise it has only the columns of the replica identity (the others are null), or is nil.
	Before         row.Row
	BeforeComplete bool
	// After is the row as it is; nil for Delete, Truncate and Message. A value may be row.Unchanged only
	// while the table's initial load had not yet reached the row.
	After row.Row

	Prefix  string // of a Message; GapPrefix of a Gap
	Content []byte // of a Message; of a Gap what GapOf reads
}
