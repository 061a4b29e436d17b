package projectors

import "crypto/sha256"

// keySet remembers the keys that a round has composed, with 128 bits for each. When it runs out of memory, it forgets
// an arbitrary half. A forgotten key that comes again is composed again, with the same result. A backlog in which each
// event affects hundreds of documents then takes many times longer.
type keySet struct {
	limit int
	keys  map[keySum]struct{}
	room  reservation // for the keys beyond the guaranteed minimum
}

// keySum identifies a key. A collision would leave a document unwritten, so it is taken from a hash without known
// collisions.
type keySum [16]byte

const (
	keyBytes = 40   // the most that a key takes in the map
	keysMore = 8192 // the number of keys by which the reservation grows
)

// newKeySet returns a set that remembers at least so many keys, and more if there is memory.
func newKeySet(least int, memory account) keySet {
	return keySet{limit: least, keys: map[keySum]struct{}{}, room: reservation{account: memory}}
}

// add adds a key and reports whether it was new.
func (s *keySet) add(key []byte) bool {
	whole := sha256.Sum256(key)
	sum := keySum(whole[:])
	if _, ok := s.keys[sum]; ok {
		return false
	}
	if len(s.keys) >= s.limit {
		if s.room.more(keysMore * keyBytes) {
			s.limit += keysMore
		} else {
			s.forgetHalf()
		}
	}
	s.keys[sum] = struct{}{}
	return true
}

func (s *keySet) forgetHalf() {
	left := s.limit / 2
	for sum := range s.keys {
		if len(s.keys) <= left {
			return
		}
		delete(s.keys, sum)
	}
}

// close releases the memory.
func (s *keySet) close() {
	s.keys = nil
	s.room.release()
}
