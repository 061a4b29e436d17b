package queue

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
)

// digest returns what is stored of a key, which may be personal data.
func digest(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:12])
}

// scopePrefix begins the names of scopes. No key begins with it, because Postgres has no such text.
const scopePrefix = "\x00"

// setOrder sets the lines of a message. It is exclusive in those of its keys and of the scopes that it concerns as a whole.
// It is shared in those of its other scopes. The line of its own Key is not stored.
func (m *message) setOrder(o *relay.Order) {
	var order stream.Order
	o.AddTo(&order)
	m.Exclusive, m.Shared = nil, nil
	for _, key := range order.Keys {
		if name := digest(key); name != m.Key {
			m.Exclusive = append(m.Exclusive, name)
		}
	}
	for _, name := range order.Whole {
		m.Exclusive = append(m.Exclusive, digest(scopePrefix+name))
	}
	for _, name := range order.Within {
		m.Shared = append(m.Shared, digest(scopePrefix+name))
	}
}

// eachLine calls visit with the names of a message's lines.
func (m *message) eachLine(visit func(name string, exclusive bool)) {
	visit(m.Key, true)
	for _, name := range m.Exclusive {
		visit(name, true)
	}
	for _, name := range m.Shared {
		visit(name, false)
	}
}

// line has the messages of one key or scope, in order. An exclusive message waits for all earlier ones. A shared one waits
// for the earlier exclusive ones.
type line struct{ all, exclusive []*message }

// enterLines adds a message that is newer than all others in its lines.
func (s *state) enterLines(m *message) {
	m.eachLine(func(name string, exclusive bool) {
		l := s.lines[name]
		if l == nil {
			l = &line{}
			s.lines[name] = l
		}
		if l.all = append(l.all, m); exclusive {
			l.exclusive = append(l.exclusive, m)
		}
	})
}

func (s *state) leaveLines(m *message) {
	m.eachLine(func(name string, exclusive bool) {
		l := s.lines[name]
		if l.all = without(l.all, m); exclusive {
			l.exclusive = without(l.exclusive, m)
		}
		if len(l.all) == 0 {
			delete(s.lines, name)
		}
	})
}

// place returns how many of the ordered messages are older than m.
func place(messages []*message, m *message) int {
	i, _ := slices.BinarySearchFunc(messages, m.Number, func(other *message, number uint64) int { return cmp.Compare(other.Number, number) })
	return i
}

// without removes one of the ordered messages. It moves the shorter part, because old messages mostly leave first.
func without(messages []*message, m *message) []*message {
	i := place(messages, m)
	if i > len(messages)/2 {
		return slices.Delete(messages, i, i+1)
	}
	copy(messages[1:], messages[:i])
	messages[0] = nil
	return messages[1:]
}

// blocker returns an earlier message of another group for which a message must wait, or nil. The earlier messages of its
// own group must have no blocker.
func (s *state) blocker(m *message) (found *message) {
	m.eachLine(func(name string, exclusive bool) {
		earlier := s.lines[name].exclusive
		if exclusive {
			earlier = s.lines[name].all
		}
		for i := place(earlier, m) - 1; i >= 0 && found == nil; i-- {
			if other := earlier[i]; other.Key != m.Key {
				found = other
			} else if other.Key == name || slices.Contains(other.Exclusive, name) {
				return // it has waited for all before it
			}
		}
	})
	return found
}

// findBlocker sets the blocker of a group, so that the group is scheduled again when that is removed. A group whose first
// message is leased or delayed has none.
func (s *state) findBlocker(g *group) {
	var blocker *message
	if len(g.messages) > 0 && g.messages[0].Until.IsZero() {
		blocker = s.blocker(g.messages[0])
	}
	if blocker != nil && blocker != g.blocker {
		blocker.waiters = append(blocker.waiters, g)
	}
	g.blocker = blocker
}

// countHeld schedules the groups that have a blocker again, because its group may have become held or free.
func (s *state) countHeld() {
	var first []*message
	for _, g := range s.groups {
		if g.blocker != nil {
			first = append(first, g.messages[0])
		}
	}
	slices.SortFunc(first, func(a, b *message) int { return cmp.Compare(a.Number, b.Number) })
	for _, m := range first {
		s.schedule(m)
	}
}
