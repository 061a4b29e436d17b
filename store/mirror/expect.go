package mirror

import (
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/lanternist/lanternist/event"
)

// expectMin is the least number of rows that Expect reads. Fewer rows are hardly ever neighbours.
const expectMin = 64

// Expect reads the rows that Apply will look up for these events, in the order of their keys. Neighbouring rows then
// share the blocks that are read, which takes half the time of single lookups. Expect has no other effect: Apply need
// not get these events, and may get others. After an error the batch can only be discarded, as with Apply.
func (b *Batch) Expect(events iter.Seq[*event.Event]) error {
	if b.over || b.failed != nil {
		return b.refuse()
	}
	keys := &b.m.expected
	defer keys.reset()
	for ev := range events {
		if r := b.looksUp(ev); r != nil {
			key, ok := ev.Schema.AppendKey(appendPrefix(b.oldKey[:0], spaceRow, ev.Schema.OID), r)
			if b.oldKey = key; ok {
				keys.add(key, 0, nil)
			}
		}
	}
	if len(keys.items) < b.m.cfg.expectMin {
		return nil
	}
	keys.sort()
	for _, it := range keys.items {
		key := keys.key(it)
		if err := b.stage(binary.BigEndian.Uint32(key[1:])).expect(key[prefixLen:]); err != nil {
			b.failed = fmt.Errorf("read the rows of %d changes: %w", len(keys.items), err)
			return b.failed
		}
	}
	return nil
}

// looksUp returns a row with the key that Apply looks up for an event, or nil if Apply looks up none.
func (b *Batch) looksUp(ev *event.Event) []byte {
	switch ev.Op {
	case event.Update:
		if ev.Before == nil {
			return ev.After
		}
		return ev.Before
	case event.Delete:
		return ev.Before
	case event.Insert:
		if s := b.stage(ev.Schema.OID); s.load != nil || len(s.t.indexes) > 0 || tracksKeys(ev.Schema) {
			return ev.After
		}
	}
	return nil
}

// expect caches the row under key k, or its absence, in the staged rows, so that get need not read it.
func (s *stage) expect(k []byte) error {
	if _, ok := s.at[string(k)]; ok || s.cleared || s.hasFailed() {
		return nil
	}
	old, found, err := s.get(k)
	if err == nil {
		s.remember(k, stagedRow{old, found})
	}
	return err
}
