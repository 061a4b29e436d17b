package mirror

import (
	"encoding/binary"
	"math"

	"github.com/lanternist/lanternist/internal/row"
)

// Every key of the database begins with a letter for its space and a big-endian number: the table's OID, the
// index's number, or 0 for the mirror's own records.
//
//	r ┆ table ┆ key                 → LSN ┆ schema ┆ row       a row (record.go)
//	i ┆ index ┆ values ┆ key        → nothing, or an excerpt   an index entry (index.go, include.go)
//	s ┆ table ┆ spec ┆ group ┆ …    → see summaryhead.go       a summary, until the next Open
//	d ┆ table ┆ key                 → LSN                      a tombstone, while the table is loading
//	u ┆ table ┆ key                 → lineage                  a row with unchanged values, while loading (lineage.go)
//	c ┆ table                       → int64                    the number of rows
//	t ┆ table                       → JSON                     the table's state (table.go)
//	m ┆ 0     ┆ name                → see meta.go              position, identity, format, index declarations
//
// key and values are texts that end in a zero byte (row.Schema.AppendKey), so no key is a prefix of another.
type space byte

const (
	spaceRow       space = 'r'
	spaceIndex     space = 'i'
	spaceSummary   space = 's'
	spaceTombstone space = 'd'
	spaceUnfilled  space = 'u'
	spaceCount     space = 'c'
	spaceTable     space = 't'
	spaceMeta      space = 'm'
)

// prefixLen is the length of what appendPrefix writes.
const prefixLen = 5

// appendPrefix appends the beginning of the keys of space and number n.
func appendPrefix(dst []byte, s space, n uint32) []byte {
	dst = append(dst, byte(s))
	return binary.BigEndian.AppendUint32(dst, n)
}

// putKey writes a complete key into dst, which has room for exactly that.
func putKey(dst []byte, s space, n uint32, key []byte) {
	appendPrefix(dst[:0], s, n)
	copy(dst[prefixLen:], key)
}

// spaceKey returns a complete key.
func spaceKey(s space, n uint32, key []byte) []byte {
	return append(appendPrefix(make([]byte, 0, prefixLen+len(key)), s, n), key...)
}

// bounds returns the first key of (s, n) and the first key after all of its keys.
func bounds(s space, n uint32) (lower, upper []byte) {
	lower = appendPrefix(nil, s, n)
	return lower, appendAfter(nil, lower)
}

// appendAfter appends the first key after all that begin with prefix, which begins with the letter of a space.
func appendAfter(dst, prefix []byte) []byte {
	for prefix[len(prefix)-1] == math.MaxUint8 {
		prefix = prefix[:len(prefix)-1]
	}
	dst = append(dst, prefix...)
	dst[len(dst)-1]++
	return dst
}

// skipParts returns what follows the first n parts of key, or nil if there are fewer.
func skipParts(key []byte, n int) []byte {
	for range n {
		_, rest, found := row.CutPart(key)
		if !found {
			return nil
		}
		key = rest
	}
	return key
}
