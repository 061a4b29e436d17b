package cache

import (
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/projectors/sink"
)

// viewState is what this process knows about a view in Redis. The stores of all definitions of the view share it.
type viewState struct {
	live atomic.Pointer[pointer] // as last seen; every read checks it
	// peeked is set if another process writes the view: see PeekCheckpoint.
	peeked atomic.Bool
	term   atomic.Uint64 // see UseTerm
	byID   sink.SharedReads[*pointer, string, fetched]
	pages  sink.SharedReads[*pointer, pageRequest, []any]

	checked  atomic.Pointer[evictionCheck] // the last one; nil before the first
	checking chan struct{}                 // has an element while a check runs

	sink.Sessions[*counts]

	mu      sync.Mutex
	readers map[string]*Reader // by the hash of their definition
}

func newViewState() *viewState {
	return &viewState{readers: map[string]*Reader{}, checking: make(chan struct{}, 1)}
}

// Redefined returns a store of the same documents with another definition of the view. It is the only way to have two
// stores of one view in a process.
func (s *Store) Redefined(view View) *Store {
	other := s.client.Store(view)
	other.viewState = s.viewState
	return other
}

// reads registers the reader that composes missing documents in generations of its definition.
func (v *viewState) reads(r *Reader) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.readers[r.store.hash] = r
}

// reader returns the reader for the definition of a generation; nil if the definition is not known.
func (v *viewState) reader(hash string) *Reader {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.readers[hash]
}
