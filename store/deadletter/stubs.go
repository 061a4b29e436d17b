package deadletter

// stubClass is the class of a stub: the rest of a discarded letter whose document is still withdrawn. A stub is no dead
// letter, so it is not listed and raises no alert. It is resolved, replaced and moved like a letter.
const stubClass = "discarded"

// IsStub reports whether the letter was discarded, and only shows its document as withdrawn. See Filter.WithStubs.
func (l *Letter) IsStub() bool { return l.Class == stubClass }

// stubsOf returns the stubs that replace discarded letters. Only letters of documents have a generation.
func stubsOf(letters []Letter) (stubs []Letter) {
	for i := range letters {
		if l := &letters[i]; l.Generation != 0 && l.Class != Unembedded && l.Class != Damaged {
			stubs = append(stubs, Letter{
				ID: l.ID, Projector: l.Projector, View: l.View, Generation: l.Generation, DocumentID: l.DocumentID, Offset: l.Offset,
				Class: stubClass, Time: l.Time,
			})
		}
	}
	return stubs
}

// Empty reports whether the projector has neither letters nor stubs. It does no I/O.
func (s *Store) Empty(projector string) bool {
	s.tallies.mu.RLock()
	defer s.tallies.mu.RUnlock()
	return len(s.tallies.of[escape(projector)]) == 0
}

// Discarded returns how many stubs the projector has. It does no I/O.
func (s *Store) Discarded(projector string) int {
	s.tallies.mu.RLock()
	defer s.tallies.mu.RUnlock()
	if t := s.tallies.of[escape(projector)][stubClass]; t != nil {
		return t.letters
	}
	return 0
}
