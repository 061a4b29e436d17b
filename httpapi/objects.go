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

// allObjects returns a function that returns the present objects of Parts.Objects, with Parts.Streams first.
func (p *Parts) allObjects() func() Objects {
	fixed, changing := p.Streams, p.Objects
	if changing == nil {
		return func() Objects { return Objects{Streams: fixed} }
	}
	return func() Objects {
		now := changing()
		now.Streams = slices.Concat(fixed, now.Streams)
		return now
	}
}
