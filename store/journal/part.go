package journal

import (
	"encoding/binary"

	"github.com/lanternist/lanternist/event"
)

// The format of what follows the header. Numbers are varints, signed ones where it says so (±).
//
//	entry  = header { part }
//	part   = flags XID CommitLSN EndLSN ±commit time, first ordinal, events [ through ] [ context ] { event }
//	event  = op flags schema ordinal [ before ] [ after ] [ prefix content ]
//
//	flags of a part:   1 complete, 2 has context, 4 has through, 8 is recovered; readers ignore others
//	CommitLSN          minus the CommitLSN of the part before; in the first part, of the header's first
//	EndLSN             minus CommitLSN; 0 when it is not known yet
//	commit time        minus that of the part before; in the first part, the header's lowest
//	through            CommitLSN minus the LSN of the last change that was read, and which one of that record it was
//	context            length and that many bytes: that of the transaction before this part; the part's own
//	                   messages add to it when they are read
//	flags of an event: 1 has before, 2 before is complete, 4 has after, 8 has prefix and content, 16 is derived from
//	                   the one before
//	schema             ID of the rows' definition, 0 when there are no rows to describe
//	ordinal            minus the expected ordinal: the part's first, then one more each time; for a derived event
//	                   that of the one before
//	before, after      length and that many bytes of a row (package row)
//	prefix, content    length and that many bytes
//
// op and flags are single bytes.
const (
	partComplete  = 1 << 0
	partContext   = 1 << 1
	partThrough   = 1 << 2
	partRecovered = 1 << 3

	eventBefore         = 1 << 0
	eventBeforeComplete = 1 << 1
	eventAfter          = 1 << 2
	eventMessage        = 1 << 3
	eventDerived        = 1 << 4

	minPart  = 7 // bytes of the smallest part
	minEvent = 4 // bytes of the smallest event
)

// EncodedSize returns an upper bound on the size of the parts as a batch, in bytes. The bound is close to the size.
func EncodedSize(parts []Part) int {
	size := headerSize
	for i := range parts {
		size += partBound + len(parts[i].Context)
		for j := range parts[i].Events {
			size += EncodedEventSize(&parts[i].Events[j])
		}
	}
	return size
}

// partBound is the most that a part takes without context and events: flags, five 32-bit and four 64-bit numbers.
const partBound = 1 + 5*binary.MaxVarintLen32 + 4*binary.MaxVarintLen64

// EncodedEventSize returns a bound on the size of one event in a batch, in bytes.
func EncodedEventSize(e *event.Event) int {
	const bound = 2 + 2*binary.MaxVarintLen32 + 4*binary.MaxVarintLen32
	return bound + len(e.Before) + len(e.After) + len(e.Prefix) + len(e.Content)
}

// appendParts appends the encoded parts to dst. It does not allocate when dst has room.
func appendParts(dst []byte, h *header, parts []Part) []byte {
	lsn, commit := h.firstCommitLSN, h.lowestCommit
	for i := range parts {
		p := &parts[i]
		var flags byte
		if p.Complete {
			flags |= partComplete
		}
		if p.Context != nil {
			flags |= partContext
		}
		if p.Through.LSN != 0 {
			flags |= partThrough
		}
		if p.Recovered {
			flags |= partRecovered
		}
		var end uint64
		if p.EndLSN != 0 {
			end = uint64(p.EndLSN - p.CommitLSN)
		}
		at := p.CommitTime.UnixMicro()
		dst = append(dst, flags)
		dst = binary.AppendUvarint(dst, uint64(p.XID))
		dst = binary.AppendUvarint(dst, uint64(p.CommitLSN-lsn))
		dst = binary.AppendUvarint(dst, end)
		dst = binary.AppendVarint(dst, at-commit)
		dst = binary.AppendUvarint(dst, uint64(p.First))
		dst = binary.AppendUvarint(dst, uint64(len(p.Events)))
		if p.Through.LSN != 0 {
			dst = binary.AppendUvarint(dst, uint64(p.CommitLSN-p.Through.LSN))
			dst = binary.AppendUvarint(dst, uint64(p.Through.Nth))
		}
		if p.Context != nil {
			dst = binary.AppendUvarint(dst, uint64(len(p.Context)))
			dst = append(dst, p.Context...)
		}
		lsn, commit = p.CommitLSN, at
		expected := p.First
		for j := range p.Events {
			dst = appendEvent(dst, &p.Events[j], expected)
			expected = p.Events[j].Ordinal + 1
		}
	}
	return dst
}

// appendEvent appends one encoded event.
func appendEvent(dst []byte, e *event.Event, expected uint32) []byte {
	var flags byte
	var schema uint32
	if e.Before != nil {
		flags |= eventBefore
	}
	if e.BeforeComplete {
		flags |= eventBeforeComplete
	}
	if e.After != nil {
		flags |= eventAfter
	}
	message := e.Op == event.Message || e.Op == event.Gap
	if message {
		flags |= eventMessage
	}
	if e.Derived {
		flags |= eventDerived
		expected--
	}
	if e.Schema != nil {
		schema = e.Schema.ID
	}
	dst = append(dst, byte(e.Op), flags)
	dst = binary.AppendUvarint(dst, uint64(schema))
	dst = binary.AppendUvarint(dst, uint64(e.Ordinal-expected))
	if e.Before != nil {
		dst = binary.AppendUvarint(dst, uint64(len(e.Before)))
		dst = append(dst, e.Before...)
	}
	if e.After != nil {
		dst = binary.AppendUvarint(dst, uint64(len(e.After)))
		dst = append(dst, e.After...)
	}
	if message {
		dst = binary.AppendUvarint(dst, uint64(len(e.Prefix)))
		dst = append(dst, e.Prefix...)
		dst = binary.AppendUvarint(dst, uint64(len(e.Content)))
		dst = append(dst, e.Content...)
	}
	return dst
}
