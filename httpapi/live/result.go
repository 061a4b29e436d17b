package live

import (
	"sync"

	"github.com/lanternist/lanternist/event"
)

// result has the documents of a subscription. A change is first collected, then released, then taken, and then sent.
// Hubs.mu guards it, and the methods of Subscription in this file need that lock.
type result struct {
	members   map[idKey]member // the result at the last release, unless the query has a window
	collected changes          // since the last release
	released  changes          // how members differs from the last batch
	taken     changes          // the last batch, until it is sent

	releasedBytes int64 // of released
	largestBytes  int64 // the most that one release has added to releasedBytes since the last batch
}

// member is a document of a result.
type member struct {
	version event.Offset
	hash    uint64 // of its visible body
}

// change is a state of a document. Its body is nil if the document is not in the result.
type change struct {
	version event.Offset
	body    *body
}

// unsent is a change that the client does not have.
type unsent struct {
	change
	had uint64 // the hash of the client's body; 0 if it does not have the document
}

// changes has changes by id. An idle subscription has no such map.
type changes map[string]unsent

// spareChanges has small, empty changes. Without it, each change would allocate two maps for each subscriber.
var spareChanges = sync.Pool{New: func() any { return changes{} }}

func (c *changes) set(id string, u unsent) {
	if *c == nil {
		*c = spareChanges.Get().(changes)
	}
	(*c)[id] = u
}

// drop sets c to nil. Its map must have no other user.
func (c *changes) drop() {
	if spare := emptied(*c); spare != nil {
		spareChanges.Put(spare)
	}
	*c = nil
}

// collect records the state of a document until the next release. Like the sink, it keeps a version above replaces.
func (s *Subscription) collect(id string, c change, replaces event.Offset) {
	key := keyOf(id)
	old, isCollected := s.collected[id]
	m, isMember := s.members[key]
	known := max(old.version, m.version)
	if s.phase == ended || replaces < known {
		return
	}
	c.version = max(c.version, known)
	h := s.hub
	if isCollected {
		h.hubs.budget.free(s, id, old.body)
	} else if !isMember {
		h.index.addHolder(key, s)
	}
	if isMember && m.hash == c.body.sum() {
		delete(s.collected, id)
		s.members[key] = member{c.version, m.hash}
		return
	}
	s.collected.set(id, unsent{c, m.hash})
	h.hubs.budget.hold(s, id, c.body)
	if s.phase == following {
		h.markDue(s)
	}
}

// release makes the collected changes available to Take. The hub must have no write above its position.
func (s *Subscription) release() {
	if s.phase == ended {
		return
	}
	if s.phase == settling && !covers(s.hub.position, s.horizon) {
		s.hub.markDue(s)
		return
	}
	before := s.releasedBytes
	var size int
	switch {
	case s.window == nil:
		size = s.releaseCollected()
	case s.window.isShort():
		s.refill()
		return
	default:
		size = s.releaseWindow()
	}
	s.phase = following
	s.largestBytes = max(s.largestBytes, s.releasedBytes-before)
	switch hs := s.hub.hubs; {
	case size > MaxDocuments:
		s.end(ErrTooLarge)
	case s.releasedBytes-s.largestBytes > hs.cfg.Backlog:
		s.end(ErrBacklog)
	case !s.begun:
		s.begun = true
		hs.starting--
		hs.budget.addBacklog(s, -s.fixed)
		signal(s.ready)
	case len(s.released) > 0:
		signal(s.ready)
	}
}

// releaseCollected applies the collected changes to the members, and returns their number.
func (s *Subscription) releaseCollected() int {
	for id, u := range s.collected {
		s.setMember(keyOf(id), u.change)
		s.setReleased(id, u.change, u.had)
	}
	s.collected.drop()
	return len(s.members)
}

func (s *Subscription) setMember(key idKey, c change) {
	budget := &s.hub.hubs.budget
	if _, was := s.members[key]; was {
		budget.used -= memberBytes
	}
	if c.body == nil {
		delete(s.members, key)
		s.hub.index.removeHolder(key, s)
		return
	}
	if s.members == nil {
		s.members = map[idKey]member{}
	}
	s.members[key] = member{c.version, c.body.hash}
	budget.used += memberBytes
}

// setReleased replaces the released change of a document by a collected one. had is the hash at the last release.
func (s *Subscription) setReleased(id string, c change, had uint64) {
	budget := &s.hub.hubs.budget
	if old, ok := s.released[id]; ok {
		had = old.had
		s.releasedBytes -= entrySize(id) + old.body.length()
		budget.free(s, id, old.body)
		delete(s.released, id)
	}
	if had == c.body.sum() {
		budget.free(s, id, c.body)
		return
	}
	s.released.set(id, unsent{c, had})
	s.releasedBytes += entrySize(id) + c.body.length()
}

// take moves the released changes to the last batch, and returns them.
func (s *Subscription) take() changes {
	s.freeTaken()
	s.taken, s.released, s.releasedBytes, s.largestBytes = s.released, nil, 0, 0
	return s.taken
}

func (s *Subscription) freeTaken() {
	for id, u := range s.taken {
		s.hub.hubs.budget.free(s, id, u.body)
	}
	s.taken.drop()
}

// discard frees all documents and changes.
func (s *Subscription) discard() {
	s.take()
	s.freeTaken()
	for id, c := range s.collected {
		s.hub.hubs.budget.free(s, id, c.body)
		s.setMember(keyOf(id), change{})
	}
	for key := range s.members {
		s.setMember(key, change{})
	}
	if s.window != nil {
		s.dropEntries()
		s.show(nil)
	}
	s.result = result{}
}
