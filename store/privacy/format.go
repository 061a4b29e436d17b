package privacy

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// A sealed row has the row without its personal values, and these values encrypted with the key of each subject:
//
//	journal.SealedMark  1  length  row  { place, 8 bytes  id, 8 bytes  length  sealed }
//
//	row      the row, with row.Erased in the place of each value that was taken out: what is read when the keys are gone
//	place    and id name the key
//	sealed   nonce, what the key has sealed, and tag. In it is, for each value: column  length  text
//
// Lengths and columns are varints. The definition of the table, and everything that comes before the first
// place, are associated data of the encryption. So what is sealed cannot be put into another table, another
// column or beside other values.
const formatVersion = 1

const refSize = 16

// errMalformed means that bytes are not a sealed row.
var errMalformed = fmt.Errorf("%w: sealed row", journal.ErrMalformed)

// appendHead begins a sealed row.
func appendHead(dst []byte, without row.Row) []byte {
	dst = append(append(dst, journal.SealedMark...), formatVersion)
	dst = binary.AppendUvarint(dst, uint64(len(without)))
	return append(dst, without...)
}

// bound returns the associated data of the sealed parts of a row.
func bound(schema uint32, head []byte) []byte {
	return append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(head)), schema), head...)
}

// appendSealed appends what one key seals.
func appendSealed(dst []byte, k *keys.Key, text, bound []byte) []byte {
	dst = binary.BigEndian.AppendUint64(dst, k.Place)
	dst = append(dst, k.ID[:]...)
	dst = binary.AppendUvarint(dst, uint64(len(text)+k.Overhead()))
	return k.Seal(dst, nil, text, bound)
}

// sealedRow is a sealed row that is being read.
type sealedRow struct {
	head    []byte
	without row.Row
	rest    []byte
}

// parse reads the beginning of a sealed row.
func parse(b []byte) (s sealedRow, err error) {
	at := len(journal.SealedMark) + 1
	if len(b) < at || b[at-1] != formatVersion {
		return s, fmt.Errorf("%w of an unknown version", errMalformed)
	}
	size, n := binary.Uvarint(b[at:])
	if n <= 0 || size > uint64(len(b)-at-n) {
		return s, errMalformed
	}
	s.head = b[: at+n+int(size) : at+n+int(size)]
	s.rest = b[len(s.head):]
	without, more, err := row.Parse(s.head[at+n:])
	if err != nil || len(more) > 0 {
		return s, errors.Join(errMalformed, err)
	}
	s.without = without
	return s, nil
}

// next returns the next part that a key has sealed. It reports false after the last.
func (s *sealedRow) next() (ref keys.Ref, sealed []byte, ok bool, err error) {
	if len(s.rest) == 0 {
		return ref, nil, false, nil
	}
	if len(s.rest) < refSize {
		return ref, nil, false, errMalformed
	}
	ref.Place = binary.BigEndian.Uint64(s.rest)
	copy(ref.ID[:], s.rest[8:])
	size, n := binary.Uvarint(s.rest[refSize:])
	if n <= 0 || size > uint64(len(s.rest)-refSize-n) {
		return ref, nil, false, errMalformed
	}
	from := refSize + n
	sealed, s.rest = s.rest[from:from+int(size)], s.rest[from+int(size):]
	return ref, sealed, true, nil
}

// appendText appends a value to what is to be sealed.
func appendText(dst []byte, column int, text []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(column))
	dst = binary.AppendUvarint(dst, uint64(len(text)))
	return append(dst, text...)
}

// fill puts the values that a key had sealed back into a row.
func fill(values []row.Value, text []byte) error {
	for len(text) > 0 {
		column, n := binary.Uvarint(text)
		if n <= 0 || column >= uint64(len(values)) || values[column].Kind != row.Erased {
			return errMalformed
		}
		size, m := binary.Uvarint(text[n:])
		if m <= 0 || size > uint64(len(text)-n-m) {
			return errMalformed
		}
		from := n + m
		values[column] = row.Value{Kind: row.Text, Text: text[from : from+int(size)]}
		text = text[from+int(size):]
	}
	return nil
}

// Keys returns the keys that have sealed parts of a stored event.
func Keys(e *event.Event) (refs []keys.Ref, err error) {
	for _, r := range []row.Row{e.Before, e.After} {
		if !isSealed(r) {
			continue
		}
		s, err := parse(r)
		for more := true; more && err == nil; {
			var ref keys.Ref
			if ref, _, more, err = s.next(); more {
				refs = append(refs, ref)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return refs, nil
}
