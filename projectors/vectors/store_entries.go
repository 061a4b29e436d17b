package vectors

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/keyvalue"
)

// Space has the vectors of one view with one embedding hash. All sinks and generations of the view share it.
type Space struct{ View, Hash string }

func (p Space) prefix() []byte { return []byte("s" + p.View + "\x00" + p.Hash + "\x00") }

// end returns the first key after the space.
func (p Space) end() []byte { return []byte("s" + p.View + "\x00" + p.Hash + "\x01") }

func (p Space) key(id string) []byte { return append(append(p.prefix(), 'd'), id...) }

// Digest identifies a text. The zero value stands for no text.
type Digest [sha256.Size]byte

// DigestOf returns the digest of a text.
func DigestOf(text string) Digest {
	if text == "" {
		return Digest{}
	}
	return sha256.Sum256([]byte(text))
}

// Entry is a document with the digest of its present text.
type Entry struct {
	ID     string
	Digest Digest
	Values []float32 // the vector of that text, or nil
}

// headBytes is the size of a value without its vector.
const headBytes = 8 + sha256.Size

// stored is the value of an entry.
type stored []byte

func (v stored) has(d Digest) bool { return len(v) > headBytes && Digest(v[8:headBytes]) == d }

func (v stored) newer(than event.Offset) bool {
	return len(v) > headBytes && event.Offset(binary.LittleEndian.Uint64(v)) > than
}

func appendVector(dst []byte, values []float32) []byte {
	for _, value := range values {
		dst = binary.LittleEndian.AppendUint32(dst, math.Float32bits(value))
	}
	return dst
}

func vectorOf(data []byte) []float32 {
	if len(data) == 0 {
		return nil
	}
	values := make([]float32, len(data)/4)
	for i := range values {
		values[i] = math.Float32frombits(binary.LittleEndian.Uint32(data[4*i:]))
	}
	return values
}

// Find returns the vector of a document's text, or nil. It also looks at the vectors of Remember.
func (s *Store) Find(p Space, id string, d Digest) (values []float32, err error) {
	if values = s.remembered(p, d); values != nil {
		return values, nil
	}
	err = s.use(func(db keyvalue.DB) error {
		value, err := get(db, p.key(id))
		if stored(value).has(d) {
			values = vectorOf(value[headBytes:])
		}
		return err
	})
	return values, err
}

// Update compares the store with the state of some documents at an offset. It stores each entry that has a vector, and
// gives each other one the stored vector of its text, if there is one. It deletes the vectors of other texts, unless
// they were stored at a later offset.
func (s *Store) Update(p Space, at event.Offset, entries []Entry) error {
	return s.use(func(db keyvalue.DB) error {
		var changed []Entry
		for i, e := range entries {
			value, err := get(db, p.key(e.ID))
			switch {
			case err != nil:
				return err
			case stored(value).has(e.Digest):
				entries[i].Values = vectorOf(value[headBytes:])
			case value != nil || e.Values != nil:
				changed = append(changed, e)
			}
		}
		return s.change(db, p, at, changed)
	})
}

// change stores the entries that have a vector, and deletes the others.
func (s *Store) change(db keyvalue.DB, p Space, at event.Offset, entries []Entry) (err error) {
	if len(entries) == 0 {
		return nil
	}
	s.changing.Lock()
	defer s.changing.Unlock()
	batch, durability := db.NewBatch(), pebble.NoSync // a lost deletion leaves a vector that no text matches
	defer func() { err = errors.Join(err, batch.Close()) }()
	for _, e := range entries {
		key := p.key(e.ID)
		var value []byte
		if e.Values != nil && at >= s.swept[p] { // an older text may have been erased
			value = append(binary.LittleEndian.AppendUint64(nil, uint64(at)), e.Digest[:]...)
			err, durability = batch.Set(key, appendVector(value, e.Values), nil), pebble.Sync
		} else if value, err = get(db, key); err == nil && !stored(value).newer(at) && !stored(value).has(e.Digest) {
			err = batch.Delete(key, nil)
		}
		if err != nil {
			return err
		}
	}
	return batch.Commit(durability)
}

// Reference returns the vector of SetReference, or nil.
func (s *Store) Reference(p Space) (values []float32, err error) {
	err = s.use(func(db keyvalue.DB) error {
		value, err := get(db, p.prefix())
		values = vectorOf(value)
		return err
	})
	return values, err
}

// SetReference stores the vector that the model gives the probe.
func (s *Store) SetReference(p Space, values []float32) error {
	return s.use(func(db keyvalue.DB) error { return db.Set(p.prefix(), appendVector(nil, values), pebble.Sync) })
}
