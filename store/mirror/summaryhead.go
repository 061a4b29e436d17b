package mirror

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/keyvalue"
)

// The keys of a summary begin with s ┆ table ┆ spec, 4 ┆ group, and continue with:
//
//	0                                                  → head
//	1 ┆ order, 2 ┆ sort key ┆ key ┆ length of key, 2   → nothing
//	2 ┆ field, 2 ┆ value                               → number of rows with this value, as a varint
//
// What follows the order's number is an entry. Open deletes all of this, so it is not part of the stored format.
const (
	partHead byte = iota
	partOrder
	partDistinct
)

// summaryKeyMax is the largest size, in bytes, of a sort key, of a distinct value and of a row's key. A row with a
// larger one fails.
const summaryKeyMax = 1 << 10

// spareEntries is how many entries of each order a head can have beyond those that readers need.
const spareEntries = 32

// head is the record of a summary that readers need.
type head struct {
	filled                 bool
	rows, accepted, failed int64
	totals                 []byte
	orders                 []headOrder
	distinct               []int64
}

// headOrder is what a head has of one order.
type headOrder struct {
	count int64    // of all entries
	first [][]byte // the least entries, in order; not empty unless count is 0
}

// prefix returns the beginning of the keys of a group, or of all groups for nil.
func (set *summarySet) prefix(group []byte) []byte {
	b := appendPrefix(make([]byte, 0, prefixLen+4+len(group)), spaceSummary, set.spec.Group.OID)
	return slices.Clip(append(binary.BigEndian.AppendUint32(b, set.id), group...))
}

func headKey(prefix []byte) []byte { return append(slices.Clip(prefix), partHead) }

func orderPrefix(prefix []byte, order int) []byte {
	return slices.Clip(binary.BigEndian.AppendUint16(append(slices.Clip(prefix), partOrder), uint16(order)))
}

func distinctKey(prefix []byte, field int, value string) []byte {
	return append(binary.BigEndian.AppendUint16(append(slices.Clip(prefix), partDistinct), uint16(field)), value...)
}

func newEntry(sortKey, key []byte) []byte {
	entry := append(append(make([]byte, 0, len(sortKey)+len(key)+2), sortKey...), key...)
	return binary.BigEndian.AppendUint16(entry, uint16(len(key)))
}

func keyOfEntry(entry []byte) []byte {
	end := len(entry) - 2
	return entry[end-int(binary.BigEndian.Uint16(entry[end:])) : end : end]
}

// encode returns the stored form: varints, and bytes after their length.
func (h *head) encode() []byte {
	b := []byte{0}
	if h.filled {
		b[0] = 1
	}
	number := func(n int64) { b = binary.AppendVarint(b, n) }
	text := func(t []byte) { b = append(binary.AppendVarint(b, int64(len(t))), t...) }
	number(h.rows)
	number(h.accepted)
	number(h.failed)
	text(h.totals)
	for _, o := range h.orders {
		number(o.count)
		number(int64(len(o.first)))
		for _, entry := range o.first {
			text(entry)
		}
	}
	for _, n := range h.distinct {
		number(n)
	}
	return b
}

// readHead returns the head of a group, which is that of no rows if none is stored.
func readHead(from keyvalue.Reader, spec *SummarySpec, prefix []byte) (head, error) {
	h := head{orders: make([]headOrder, len(spec.Orders)), distinct: make([]int64, spec.Distinct)}
	v, err := readValue(from, headKey(prefix))
	if err != nil || v == nil {
		return h, err
	}
	r := headReader{rest: v}
	h.filled = slices.Equal(r.take(1), []byte{1})
	h.rows, h.accepted, h.failed = r.number(), r.number(), r.number()
	h.totals = r.take(r.number())
	for i := range h.orders {
		o := &h.orders[i]
		o.count = r.number()
		for n := r.number(); n > 0 && !r.short; n-- {
			o.first = append(o.first, r.take(r.number()))
		}
	}
	for i := range h.distinct {
		h.distinct[i] = r.number()
	}
	if r.short || len(r.rest) > 0 {
		return h, fmt.Errorf("%w: head of a summary", ErrCorrupt)
	}
	return h, nil
}

// headReader decodes a head.
type headReader struct {
	rest  []byte
	short bool // something was missing
}

func (r *headReader) number() int64 {
	n, size := binary.Varint(r.rest)
	if size <= 0 {
		r.short = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *headReader) take(n int64) []byte {
	if n < 0 || n > int64(len(r.rest)) {
		r.short = true
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

// entriesAfter returns up to most stored entries of an order that follow after, leaving out those in skip.
func (m *Mirror) entriesAfter(from keyvalue.Reader, prefix, after []byte, most int, skip map[string]bool) (entries [][]byte, err error) {
	if most <= 0 {
		return nil, nil
	}
	it, err := from.Iterate(slices.Concat(prefix, after, []byte{0}), appendAfter(nil, prefix))
	if err != nil {
		return nil, err
	}
	for valid := it.First(); valid; valid = it.Next() {
		entry := it.Key()[len(prefix):]
		if _, skipped := skip[string(entry)]; !skipped {
			entries = append(entries, slices.Clone(entry))
		}
		if len(entries) == most { // only deleted entries may follow
			break
		}
	}
	m.summaries.passed.Add(uint64(it.Stats().ForwardStepCount[pebble.InternalIterCall]))
	return entries, closeWith(it, it.Error())
}
