package mirror

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/keyvalue"
)

// cursor reads one range of keys after another, and remembers where it stopped.
type cursor struct {
	it    keyvalue.Iterator
	state pebble.IterValidityState
	upper []byte // end of the range; the caller's
	rest  []byte // where the iterator stopped: it has not passed any key from here on; empty if not known
}

const (
	// cursorsMost is how many cursors a snapshot keeps, unless more are in use at once.
	cursorsMost = 16
	// cursorsMore is how many seeks must find no nearby cursor before the snapshot opens another one.
	cursorsMore = 64
)

// begin moves to the first key from lower up to upper. upper belongs to the caller, who must not change it before end.
// near means that the cursor is probably already there, which is cheap to check.
func (c *cursor) begin(lower, upper []byte, near bool) {
	c.upper, c.rest = upper, c.rest[:0]
	if near {
		if c.next(); !c.valid() || bytes.Compare(c.it.Key(), lower) >= 0 {
			return
		}
	}
	c.state = c.it.SeekGEWithLimit(lower, upper)
}

// valid reports whether the cursor is at a key of its range. It compares the key with upper, because the iterator's
// limit is only best-effort.
func (c *cursor) valid() bool {
	return c.state == pebble.IterValid && bytes.Compare(c.it.Key(), c.upper) < 0
}

func (c *cursor) next() { c.state = c.it.NextWithLimit(c.upper) }

// forward calls each for the keys up to the end of the range, or up to the first one that is not before until.
func (c *cursor) forward(until []byte, each func(key, value []byte) error) error {
	for ; c.valid() && (until == nil || bytes.Compare(c.it.Key(), until) < 0); c.next() {
		value, err := c.it.ValueAndErr()
		if err != nil {
			return err
		}
		if err := each(c.it.Key(), value); err != nil {
			return err
		}
	}
	return nil
}

// end must be called when the caller has finished with the range. It returns the iterator's error, if any; the cursor
// must not be used after one.
func (c *cursor) end() error {
	if c.state == pebble.IterAtLimit {
		c.rest = append(c.rest, c.upper...)
	}
	c.upper = nil
	return c.it.Error()
}

// isNear reports whether the cursor is in the same table or index as key, and has not passed key.
func (c *cursor) isNear(key []byte) bool {
	return len(c.rest) > 0 && bytes.Equal(c.rest[:prefixLen], key[:prefixLen]) && bytes.Compare(c.rest, key) <= 0
}

// cursor returns a cursor for a range that begins at lower, reusing one if possible. During the scan of a table it
// picks the nearest one before lower, and near is true if there is one. This helps because related rows are mostly
// stored in the same order: the items of one order come after those of the previous one.
func (s *Snapshot) cursor(lower []byte) (c *cursor, near bool, err error) {
	s.mu.Lock()
	best := -1
	if len(s.cursors) > 0 {
		best = 0 // the least recently used one
	}
	if s.scans > 0 {
		for i, c := range s.cursors {
			if c.isNear(lower) && (!near || bytes.Compare(c.rest, s.cursors[best].rest) > 0) {
				best, near = i, true
			}
		}
		if !near && len(s.cursors) < cursorsMost {
			if s.strayed++; s.strayed%cursorsMore == 0 {
				best = -1
			}
		}
	}
	if best >= 0 {
		c = s.cursors[best]
		s.cursors = append(s.cursors[:best], s.cursors[best+1:]...)
	}
	s.mu.Unlock()
	if c != nil {
		return c, near, nil
	}
	it, err := s.db.Iterate(nil, nil)
	return &cursor{it: it}, false, err
}

func (s *Snapshot) keepCursor(c *cursor) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cursors = append(s.cursors, c)
}

// scanning adds n to the number of whole tables that are being scanned.
func (s *Snapshot) scanning(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scans += n
}
