package journal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"

	"github.com/lanternist/lanternist/event"
)

// AppendEvent appends one event with its transaction, in the form that ReadEvent reads. Use it to keep an event that
// the journal may drop. The event is sealed as in the journal.
//
// The format is the checksum of what follows (crc32c, big-endian), the offset, a part with the event as in an entry,
// and the transaction's Count when it is known.
func AppendEvent(dst []byte, e *event.Event, schemas Schemas) ([]byte, error) {
	first := e.Ordinal
	if e.Derived {
		first++ // as if the event that it is derived from came before it
	}
	parts, err := sealed([]Part{{Transaction: *e.Transaction, First: first, Complete: true, Events: []event.Event{*e}}}, schemas)
	if err != nil {
		return dst, fmt.Errorf("encode event %s: %w", e.Offset, err)
	}
	from := len(dst)
	dst = append(dst, 0, 0, 0, 0)
	dst = binary.AppendUvarint(dst, uint64(e.Offset))
	dst = appendParts(dst, &header{}, parts)
	if count := e.Transaction.Count; count != 0 {
		dst = binary.AppendUvarint(dst, uint64(count))
	}
	binary.BigEndian.PutUint32(dst[from:], crc32.Checksum(dst[from+4:], castagnoli))
	return dst, nil
}

// ReadEvent reads what AppendEvent has written. The event shares the memory of b. If b is damaged, the error is
// ErrMalformed.
func ReadEvent(b []byte, schemas Schemas) (event.Event, error) {
	if len(b) < 4 || binary.BigEndian.Uint32(b) != crc32.Checksum(b[4:], castagnoli) {
		return event.Event{}, fmt.Errorf("%w: the checksum of an event is wrong", ErrMalformed)
	}
	d := decoder{rest: b[4:], schemas: schemas, events: make([]event.Event, 0, 1), alone: true}
	offset, err := d.uvarint(1<<63 - 1)
	if err != nil {
		return event.Event{}, err
	}
	var part Part
	if err := d.part(&part, 0); err != nil {
		return event.Event{}, err
	}
	var count uint64
	if len(d.rest) > 0 {
		if count, err = d.uvarint(math.MaxUint32); err != nil {
			return event.Event{}, err
		}
	}
	if len(d.rest) > 0 || len(part.Events) != 1 {
		return event.Event{}, fmt.Errorf("%w: %d events, %d bytes are left", ErrMalformed, len(part.Events), len(d.rest))
	}
	e := part.Events[0]
	tx := part.Transaction
	tx.Count = uint32(count)
	e.Offset, e.Transaction = event.Offset(offset), &tx
	return e, nil
}
