package journal

import (
	"time"

	"github.com/lanternist/lanternist/event"
)

// Part is a transaction, or a part of one that is too large for one batch.
type Part struct {
	event.Transaction
	// First is the ordinal of the part's first change. If it is not 0, an earlier part ended there.
	First uint32
	// Complete says that the transaction ends with this part; EndLSN is then known.
	Complete bool
	// Through is the place up to which the source's log has been read for a part that is not Complete. The next part
	// begins after it. It is zero if it is not known.
	Through event.LogPlace
	// Events are in the order of their ordinals, which are at least First. There may be none: a part without
	// events closes a transaction.
	Events []event.Event
}

// Batch is one entry of the journal. Its rows share the entry's memory. It must not be modified.
type Batch struct {
	Sequence uint64
	Time     time.Time // when it was appended, microseconds; never before that of an earlier batch
	Parts    []Part

	header header
	memory int64 // the size of the entry and its decoded form, in bytes
}

// Last returns the offset of the batch's last event, or the offset with index 0 if it has no events.
func (b *Batch) Last() event.Offset { return b.header.last() }

// Len returns the number of events.
func (b *Batch) Len() int { return int(b.header.events) }
