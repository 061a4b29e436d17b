package mirror

import (
	"bytes"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/row"
)

// Many rows refer to the same few rows, such as products, categories or customers. So a snapshot that is read heavily
// caches the rows that VisitColumns finds. The cache has no pointers, so the garbage collector does not scan it.
const (
	sharedAfter  = 64       // visits after which caching begins: small rounds do not benefit
	sharedShards = 16       // parts with locks of their own
	shardBytes   = 2 << 20  // the limit of one shard; a full shard is emptied
	sharedBytes  = 40 << 20 // the limit of all snapshots of a mirror together
	sharedWhole  = 128      // the size up to which a row is cached with all columns
	sharedKey    = 256      // the size of the largest key that is cached
	sharedWeight = 32       // the overhead of a cached row, in bytes
)

var sharedSeed = maphash.MakeSeed()

// sharedRows is the row cache of a snapshot. The zero value is empty.
type sharedRows struct {
	visits atomic.Int64 // counted until caching begins
	shards atomic.Pointer[[sharedShards]sharedShard]
}

// sharedShard has the keys and records with some hashes. Bytes that were appended to data are never changed.
type sharedShard struct {
	mu     sync.Mutex
	places map[uint64]sharedPlace // by hash
	data   []byte
	weight int64 // its part of Mirror.shared
}

// sharedPlace locates a database key and its record in sharedShard.data. An empty record means that the row is absent.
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
		columns = nil // visitors need different columns, so cache the whole row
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
