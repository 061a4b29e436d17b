package live

import (
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// result has the documents of a subscription. A change is first collected, then released, then taken, and then sent.
// Hubs.mu guards it, and the methods of Subscription in this file need that lock.
type result struct {
	members   map[string]member // the result at the last release
	collected map[string]change // since the last release
	released  map[string]unsent // how members differs from the last batch
	taken     map[string]unsent // the last batch, until it is sent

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

// collect records the state of a document until the next release. Like the sink, it keeps a version above replaces.
func (s *Subscription) collect(id string, c change, replaces event.Offset) {
	old, isCollected := s.collected[id]
	m, isMember := s.members[id]
	known := max(old.version, m.version)
	if s.phase == ended || replaces < known {
		return
	}
	c.version = max(c.version, known)
	h := s.hub
	if isCollected {
		h.hubs.budget.free(s, id, old.body)
	} else if !isMember {
		h.index.addHolder(id, s)
	}
	if isMember && m.hash == c.body.sum() && !sabotage.Off(sabotage.LiveVisible) {
		delete(s.collected, id)
		s.members[id] = member{c.version, m.hash}
		return
	}
	if s.collected == nil {
		s.collected = map[string]change{}
	}
	s.collected[id] = c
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
	for id, c := range s.collected {
		had := s.members[id].hash
		s.setMember(id, c)
		s.setReleased(id, c, had)
	}
	s.collected = nil
	s.largestBytes = max(s.largestBytes, s.releasedBytes-before)
	switch hs := s.hub.hubs; {
	case len(s.members) > MaxDocuments:
		s.end(ErrTooLarge)
	case s.releasedBytes-s.largestBytes > hs.cfg.Backlog && !sabotage.Off(sabotage.LiveBacklog):
		s.end(ErrBacklog)
	case s.phase == settling:
		s.phase = following
		hs.starting--
		hs.budget.addBacklog(s, -s.fixed)
		signal(s.ready)
	case len(s.released) > 0:
		signal(s.ready)
	}
}

func (s *Subscription) setMember(id string, c change) {
	budget := &s.hub.hubs.budget
	if _, was := s.members[id]; was {
		budget.used -= entrySize(id)
	}
	if c.body == nil {
		delete(s.members, id)
		s.hub.index.removeHolder(id, s)
		return
	}
	if s.members == nil {
		s.members = map[string]member{}
	}
	s.members[id] = member{c.version, c.body.hash}
	budget.used += entrySize(id)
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
	if had == c.body.sum() && (had == 0 || !sabotage.Off(sabotage.LiveVisible)) {
		budget.free(s, id, c.body)
		return
	}
	if s.released == nil {
		s.released = map[string]unsent{}
	}
	s.released[id] = unsent{c, had}
	s.releasedBytes += entrySize(id) + c.body.length()
}

// take moves the released changes to the last batch, and returns them. The map is not changed afterwards.
func (s *Subscription) take() map[string]unsent {
	s.freeTaken()
	s.taken, s.released, s.releasedBytes, s.largestBytes = s.released, nil, 0, 0
	return s.taken
}

func (s *Subscription) freeTaken() {
	for id, u := range s.taken {
		s.hub.hubs.budget.free(s, id, u.body)
	}
	s.taken = nil
}

// discard frees all documents and changes.
func (s *Subscription) discard() {
	s.take()
	s.freeTaken()
	for id, c := range s.collected {
		s.hub.hubs.budget.free(s, id, c.body)
		s.setMember(id, change{})
	}
	for id := range s.members {
		s.setMember(id, change{})
	}
	s.result = result{}
}
