package mirror

import (
	"bytes"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/row"
)

// Many rows refer to the same few: to products, categories, customers. A snapshot from which much is read keeps the
// rows that VisitColumns has found in memory. They have no pointers there, so the garbage collector does not read them.
const (
	sharedAfter  = 64       // visits after which remembering begins: small rounds have no use for it
	sharedShards = 16       // parts with locks of their own
	shardBytes   = 2 << 20  // what one of them remembers; then it begins again
	sharedBytes  = 40 << 20 // what the snapshots of a mirror remember together
	sharedWhole  = 128      // bytes up to which a row is remembered with all columns
	sharedKey    = 256      // bytes of the largest key that is remembered
	sharedWeight = 32       // bytes that a remembered row takes besides its key and itself
)

var sharedSeed = maphash.MakeSeed()

// sharedRows are what a snapshot remembers. The zero value remembers nothing yet.
type sharedRows struct {
	visits atomic.Int64 // until remembering begins
	shards atomic.Pointer[[sharedShards]sharedShard]
}

// sharedShard has the keys and records with some hashes. Bytes that were appended to data are never changed.
type sharedShard struct {
	mu     sync.Mutex
	places map[uint64]sharedPlace // by hash
	data   []byte
	weight int64 // that Mirror.shared counts for it
}

// sharedPlace is where a key of the database and its record are. Without a record, there is no such row.
type sharedPlace struct {
	from        uint32
	key, record uint16 // lengths
}

// VisitColumns is Visit for a row that others probably refer to as well. It may keep the row in memory, so that later
// visits do not read it again. The record's row is valid only during the visit.
//
// The visitor names the columns that it needs, or none for all. More rows then fit into memory. The other values of
// the record may be row.Unchanged, and its LSN may be 0.
func (s *Snapshot) VisitColumns(oid uint32, key []byte, columns []row.Column, visit func(key []byte, rec Record) error) error {
	shards := s.shared.begun()
	if shards == nil || s.undone != nil || len(key) > sharedKey {
		_, err := s.Visit(oid, key, visit)
		return err
	}
	var room [prefixLen + sharedKey]byte
	name := append(appendPrefix(room[:0], spaceRow, oid), key...)
	hash := maphash.Bytes(sharedSeed, name)
	shard := &shards[hash%sharedShards]
	if kept, known := shard.get(hash, name); known {
		if len(kept) == 0 {
			return nil
		}
		rec, err := s.record(kept)
		if err != nil {
			return err
		}
		if rec.has(columns) {
			return visit(key, rec)
		}
		columns = nil // visitors need different ones
	}
	found, err := s.read(oid, key, func(v []byte) error {
		rec, err := s.record(v)
		if err != nil {
			return err
		}
		if len(rec.Row) > sharedWhole && len(columns) > 0 {
			var excerpt [excerptBytes + 8]byte
			v = appendExcerpt(excerpt[:0], placesOf(columns, rec.Schema), stored{schema: rec.Schema.ID, row: rec.Row})
		}
		if len(v) > 0 && len(v) <= excerptBytes {
			shard.put(hash, name, v, &s.m.shared)
		}
		return visit(key, rec)
	})
	if !found && err == nil {
		shard.put(hash, name, nil, &s.m.shared)
	}
	return err
}

// begun returns the shards, or nil until there have been enough visits.
func (m *sharedRows) begun() *[sharedShards]sharedShard {
	if shards := m.shards.Load(); shards != nil || m.visits.Add(1) != sharedAfter {
		return shards
	}
	m.shards.Store(new([sharedShards]sharedShard))
	return nil
}

// release forgets all rows, and subtracts their weight from a total.
func (m *sharedRows) release(total *atomic.Int64) {
	if shards := m.shards.Swap(nil); shards != nil {
		for i := range shards {
			total.Add(-shards[i].weight)
		}
	}
}

func (s *sharedShard) get(hash uint64, key []byte) (record []byte, known bool) {
	s.mu.Lock()
	at, known := s.places[hash]
	data := s.data[at.from:]
	s.mu.Unlock()
	return data[at.key:][:at.record:at.record], known && bytes.Equal(data[:at.key], key)
}

// put keeps a copy of a record. If the shard or the mirror's total has no room, it forgets all records instead.
func (s *sharedShard) put(hash uint64, key, record []byte, total *atomic.Int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	weight := int64(sharedWeight + len(key) + len(record))
	if s.weight += weight; total.Add(weight) > sharedBytes || s.weight > shardBytes {
		total.Add(-s.weight)
		s.places, s.data, s.weight = nil, nil, 0
		return
	}
	if s.places == nil {
		s.places = map[uint64]sharedPlace{}
	}
	s.places[hash] = sharedPlace{from: uint32(len(s.data)), key: uint16(len(key)), record: uint16(len(record))}
	s.data = append(append(s.data, key...), record...)
}
