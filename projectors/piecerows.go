package projectors

import (
	"bytes"
	"hash/maphash"
	"sync"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// pieceRows has the rows of a piece whose documents are each made of one row from an event. If a row changes again,
// only its last state is kept. It copies what is added to it.
type pieceRows struct {
	version event.Offset // of the last event that is in it
	settled event.Offset // of the last transaction that has ended
	rows    []rowAt      // by index of the key in the piece
	data    []byte
	index   map[uint64]int32 // into rows, by hash of the key
}

// rowAt is one row in the set's data.
type rowAt struct {
	version  event.Offset // of the event that set the row
	schema   *row.Schema  // nil if the row was deleted
	from, to int
}

// piecesOfRows has unused sets for reuse. A backlog needs many, one after the other; without a backlog, the garbage
// collector may free them.
var piecesOfRows = sync.Pool{New: func() any { return &pieceRows{index: map[uint64]int32{}} }}

// rowHash is the same for all sets of the process, so that they can be compared.
var rowHash = maphash.MakeSeed()

// release empties the set and makes it available for reuse.
func (s *pieceRows) release() {
	clear(s.rows)
	clear(s.index)
	s.version, s.settled, s.rows, s.data = 0, 0, s.rows[:0], s.data[:0]
	piecesOfRows.Put(s)
}

// put sets the row of a key of p to its state after the event at s.version; schema is nil if the row was deleted. It
// returns false, and changes nothing, if it cannot tell which row has the key: another key has the same hash, or
// another row may have taken the key.
func (s *pieceRows) put(p *piece, key []byte, schema *row.Schema, after row.Row) bool {
	hash := maphash.Bytes(rowHash, key)
	i, known := s.index[hash]
	if known && !bytes.Equal(p.key(int(i)), key) {
		return false
	}
	if known && schema == nil && s.sharesKey(&s.rows[i]) {
		return false
	}
	if !known {
		i = int32(len(s.rows))
		s.index[hash] = i
		s.rows = append(s.rows, rowAt{})
		p.addKey(key)
	}
	at := &s.rows[i]
	at.version, at.schema = s.version, schema
	if len(after) > at.to-at.from {
		at.from = len(s.data)
		s.data = append(s.data, after...)
	} else {
		copy(s.data[at.from:], after)
	}
	at.to = at.from + len(after)
	return true
}

// sharesKey reports whether two rows may have had the key of r in the present transaction, so that a deletion of the
// key may not concern r. A deferrable key allows that: UPDATE t SET id = 3 - id moves row 1 to key 2 before row 2
// leaves it. Such tables have REPLICA IDENTITY FULL.
func (s *pieceRows) sharesKey(r *rowAt) bool {
	return r.version > s.settled && r.schema != nil && r.schema.Identity == 'f'
}

// record returns the row of the i-th key. It has no Row if the row was deleted.
func (s *pieceRows) record(i int) mirror.Record {
	at := s.rows[i]
	if at.schema == nil {
		return mirror.Record{}
	}
	return mirror.Record{Schema: at.schema, Row: row.Row(s.data[at.from:at.to:at.to])}
}

// meets reports whether two sets may have a key in common.
func (s *pieceRows) meets(other *pieceRows) bool {
	if len(s.index) > len(other.index) {
		s, other = other, s
	}
	for hash := range s.index {
		if _, ok := other.index[hash]; ok {
			return true
		}
	}
	return false
}
