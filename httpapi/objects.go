package httpapi

import (
	"slices"

	"github.com/lanternist/lanternist/event"
)

// Objects are the parts of relays, queues and processes that the API uses, at one moment.
type Objects struct {
	Streams      []Replayer
	Queues       Queues
	ExistingRows ExistingRows
	// Kept returns the backlogs of removed relays and queues. It does no I/O, and may be nil.
	Kept func() []KeptBacklog
}

// KeptBacklog is what is stored of a relay or a queue that is no longer configured.
type KeptBacklog struct {
	Projector string       `json:"projector"`
	Offset    event.Offset `json:"offset" doc:"It has read the journal up to this offset."`
	Messages  int          `json:"messages" doc:"Unacknowledged messages of a queue, with its dead letters. They do not expire."`
	Expired   bool         `json:"expired" doc:"The journal and its archive no longer have all events after the offset."`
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
