package mirror

import "slices"

import "unsafe"

// arena allocates memory for rows: one allocation serves many rows. Chunks are never reused, so the rows that a batch
// completes stay valid after it, for as long as they are referenced.
type arena struct {
	free  []byte // its length is 0, its capacity what is left of the chunk
	chunk int    // size of the newest chunk
}

const (
	arenaChunkMin = 1 << 10
	arenaChunkMax = 256 << 10
)

// take returns an empty slice with room for n bytes. The next take returns the same memory unless keep is called.
func (a *arena) take(n int) []byte {
	if cap(a.free) < n {
		a.chunk = min(max(2*a.chunk, arenaChunkMin), arenaChunkMax)
		a.free = make([]byte, 0, max(a.chunk, n))
	}
	return a.free[:0:n]
}

// keep reserves b and returns it. b is the slice that take returned last, with bytes appended within its capacity.
func (a *arena) keep(b []byte) []byte {
	a.free = a.free[len(b):len(b):cap(a.free)]
	return slices.Clip(b)
}

// copy returns a copy of b.
func (a *arena) copy(b []byte) []byte { return a.keep(append(a.take(len(b)), b...)) }

// string returns a copy of b as a string.
func (a *arena) string(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	return unsafe.String(&a.copy(b)[0], len(b))
}
