package projectors

import (
	"bytes"
	"slices"
)

// Limits of waitingKeys, in bytes.
const (
	waitingStep = 64 << 10 // usable without a reservation; also the step by which it grows
	waitingMost = 4 << 20
	waitingKey  = 32 // the overhead of a key
)

// waitingKeys collects root keys, so that a pool composes them in sorted order. Documents with neighbouring keys need
// the same blocks of the mirror, which are then read only once.
type waitingKeys struct {
	keys  [][]byte
	bytes int64
	room  reservation
}

// add adds a copy of a key, and reports whether there is room for another one.
func (w *waitingKeys) add(key []byte) (room bool) {
	w.keys, w.bytes = append(w.keys, bytes.Clone(key)), w.bytes+int64(len(key))+waitingKey
	if w.bytes < w.room.bytes+waitingStep {
		return true
	}
	// The rest of the account is for the keys that rounds remember.
	return w.bytes < waitingMost && w.room.account.held.Load() < w.room.account.size*3/4 && w.room.more(waitingStep)
}

// handOver passes all keys to add in their order, and forgets them.
func (w *waitingKeys) handOver(add func(key []byte) error) error {
	defer w.forget()
	slices.SortFunc(w.keys, bytes.Compare)
	for _, key := range w.keys {
		if err := add(key); err != nil {
			return err
		}
	}
	return nil
}

func (w *waitingKeys) forget() {
	w.room.release()
	w.keys, w.bytes = nil, 0
}
