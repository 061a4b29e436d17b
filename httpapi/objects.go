package httpapi

import (
	"slices"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/wire"
)

// Objects are the parts of relays, queues and processes that the API uses, at one moment.
type Objects struct {
	Streams      []reads.Replayer
	Queues       Queues
	ExistingRows ExistingRows
	// Kept returns the backlogs of removed relays and queues. It does no I/O, and may be nil.
	Kept func() []wire.KeptBacklog
}

// allObjects returns a function that returns the fixed objects and the present ones of Parts.Objects.
func (p *Parts) allObjects() func() Objects {
	fixed, changing := Objects{Streams: p.Streams, Queues: p.Queues, ExistingRows: p.ExistingRows}, p.Objects
	if changing == nil {
		return func() Objects { return fixed }
	}
	return func() Objects {
		now := changing()
		return Objects{
			Streams: slices.Concat(fixed.Streams, now.Streams), Queues: slices.Concat(fixed.Queues, now.Queues),
			ExistingRows: slices.Concat(fixed.ExistingRows, now.ExistingRows), Kept: now.Kept,
		}
	}
}
