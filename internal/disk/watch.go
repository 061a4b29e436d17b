package disk

import "sync/atomic"

// Watch shows the waits of disks that are replaced whenever the stores are opened again. The zero value has none. It is
// safe for concurrent use.
type Watch struct {
	waiting atomic.Pointer[func() []Waiting]
}

// Set replaces the function that returns the waits.
func (w *Watch) Set(waiting func() []Waiting) { w.waiting.Store(&waiting) }

// Waiting returns the operations that wait now. w may be nil.
func (w *Watch) Waiting() []Waiting {
	if w == nil || w.waiting.Load() == nil {
		return nil
	}
	return (*w.waiting.Load())()
}
