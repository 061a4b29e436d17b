package consumers

import (
	"context"
	"maps"
)

// Update gives the set the consumers of next, which must not be used afterwards. A consumer with the same configuration
// stays as it is. A changed one keeps the record of what it was given. The next Save deletes the records of removed ones.
func (s *Set) Update(next *Set) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, c := range next.byName {
		switch old := s.byName[name]; {
		case old == nil:
			c.seen.fresh, c.seen.changed = true, true // it replaces the record of an earlier consumer of this name
		case old.cfg.Mode == c.cfg.Mode && maps.Equal(old.cfg.Types, c.cfg.Types) && old.registry == c.registry:
			next.byName[name] = old
		default:
			c.seen = old.seen
		}
	}
	for name, old := range s.byName {
		c := next.byName[name]
		if c != old {
			old.replace()
		}
		if c == nil {
			s.removed = append(s.removed, name)
		}
	}
	s.byName = next.byName
}

// OnReplaced calls f in a goroutine of its own when Set.Update has changed or removed the consumer. stop cancels that.
func (c *Consumer) OnReplaced(f func()) (stop func() bool) { return context.AfterFunc(c.current, f) }
