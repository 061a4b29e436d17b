package vectors

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/lru"
)

// sweepBatch is how many entries Sweep deletes at once.
const sweepBatch = 1000

// allSpaces has the keys of all spaces.
var allSpaces = disk.Range{From: []byte("s"), To: []byte("t")}

// Spaces returns the spaces that have entries, in the order of their keys. It does not create the store.
func (s *Store) Spaces() (spaces []Space, err error) {
	if !s.exists() {
		return nil, nil
	}
	err = s.use(func(db keyvalue.DB) error {
		spaces = nil
		it, err := db.Iterate(allSpaces.From, allSpaces.To)
		if err != nil {
			return err
		}
		for ok := it.First(); ok; ok = it.SeekGE(spaces[len(spaces)-1].end()) {
			parts := strings.SplitN(string(it.Key()[1:]), "\x00", 3)
			if len(parts) < 3 {
				return errors.Join(fmt.Errorf("%w: the key %q has no space", errUnusable, it.Key()), it.Close())
			}
			spaces = append(spaces, Space{parts[0], parts[1]})
		}
		return it.Close()
	})
	return spaces, err
}

// Drop deletes a space.
func (s *Store) Drop(p Space) error {
	return s.use(func(db keyvalue.DB) error {
		if err := db.DeleteRange(p.prefix(), p.end(), pebble.NoSync); err != nil {
			return err
		}
		return db.Flush() // so that Pebble frees the disk
	})
}

// Sweep deletes each vector of a space that does not belong to its document's text. present returns the digest of that
// text at an offset.
func (s *Store) Sweep(ctx context.Context, p Space, at event.Offset, present func(id string) Digest) error {
	s.changing.Lock()
	s.swept[p] = at
	s.changing.Unlock()
	return s.use(func(db keyvalue.DB) (err error) {
		from := p.key("")
		it, err := db.Iterate(from, p.end())
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, it.Close()) }()
		var batch []Entry
		for ok := it.First(); ok; ok = it.Next() {
			e := Entry{ID: string(it.Key()[len(from):])}
			if e.Digest = present(e.ID); ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if stored(it.Value()).has(e.Digest) {
				continue
			}
			if batch = append(batch, e); len(batch) == sweepBatch {
				if err := s.change(db, p, newest, batch); err != nil {
					return err
				}
				batch = batch[:0]
			}
		}
		return s.change(db, p, newest, batch)
	})
}

// newest is an offset that no entry exceeds. An entry's offset may be of a journal that was replaced, so a sweep does not
// trust it.
const newest = ^event.Offset(0)

// Purge removes deleted vectors from memory and disk, except those of some spaces, which are in the order of Spaces.
func (s *Store) Purge(ctx context.Context, except []Space) error {
	s.mu.Lock()
	s.recent = lru.New[recentKey, []float32](recentBytes)
	s.mu.Unlock()
	if !s.exists() {
		return nil
	}
	var ranges []disk.Range
	rest := allSpaces
	for _, p := range except {
		if bytes.Compare(rest.From, p.prefix()) < 0 {
			ranges = append(ranges, disk.Range{From: rest.From, To: p.prefix()})
		}
		rest.From = p.end()
	}
	return s.use(func(db keyvalue.DB) error {
		return disk.Purge(ctx, keyvalue.Pebble(db), s.files, s.dir, append(ranges, rest)...)
	})
}
