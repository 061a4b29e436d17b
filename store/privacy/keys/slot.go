package keys

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"time"
)

// A place is four to a sector, so that it is written as a whole:
//
//	  0  state        1 byte, then 7 zeros: 0 free, 1 a key, 2 a key that was destroyed
//	  8  id           8 bytes, random: distinguishes the key from any other that may seem to be in this place
//	 16  hash        16 bytes, of the subject
//	 32  made         8 bytes, big-endian microseconds since 1970
//	 40  wrapped key 60 bytes: nonce, key and tag; what comes before and the place are its associated data
//	100  zeros
//	124  checksum     4 bytes, big-endian crc32c of what comes before
//
// Of a destroyed key only state, id and checksum are left.
const (
	slotSize = 128
	slotData = 40  // where the wrapped key begins
	slotEnd  = 100 // where it ends
	slotSum  = 124

	stateFree      = 0
	stateKey       = 1
	stateDestroyed = 2
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// slot is the content of a place.
type slot []byte

func (s slot) state() byte      { return s[0] }
func (s slot) id() (id [8]byte) { copy(id[:], s[8:16]); return id }
func (s slot) hash() hash       { return hash(s[16:32]) }
func (s slot) made() time.Time {
	return time.UnixMicro(int64(binary.BigEndian.Uint64(s[32:]))).UTC()
}

// sum sets the checksum.
func (s slot) sum() { binary.BigEndian.PutUint32(s[slotSum:], crc32.Checksum(s[:slotSum], castagnoli)) }

var errDamaged = errors.New("it is damaged")

// check returns an error if the content is damaged.
func (s slot) check() error {
	switch {
	case s.state() == stateFree:
		for _, b := range s {
			if b != 0 {
				return errDamaged
			}
		}
		return nil
	case binary.BigEndian.Uint32(s[slotSum:]) != crc32.Checksum(s[:slotSum], castagnoli):
		return errDamaged
	case s.state() > stateDestroyed:
		return fmt.Errorf("it is of unknown state %d", s.state())
	}
	return nil
}

// destroyed returns the content of a place after its key was destroyed.
func destroyed(id [8]byte) slot {
	s := make(slot, slotSize)
	s[0] = stateDestroyed
	copy(s[8:], id[:])
	s.sum()
	return s
}

// made returns the content of a place for a new key, before the wrapped key and the checksum are written to it.
func made(id [8]byte, of hash, at time.Time) slot {
	s := make(slot, slotSize)
	s[0] = stateKey
	copy(s[8:], id[:])
	copy(s[16:], of[:])
	binary.BigEndian.PutUint64(s[32:], uint64(at.UnixMicro()))
	return s
}

// bound returns the associated data of the wrapped key in a place.
func (s slot) bound(place uint64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte{}, s[:slotData]...), place)
}
