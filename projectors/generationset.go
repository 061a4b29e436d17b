package projectors

import (
	"sync"
	"sync/atomic"
)

// generationSet has the generations of a view in one sink. It creates, fills, opens, promotes and retires them. One
// goroutine at a time changes it, which holds building.
type generationSet struct {
	definitions
	building  sync.Mutex // held while a generation is opened, built or removed
	inventory inventory
	standings sync.Map // of Standing, by the numbers of earlier generations
	// shownStanding is the Standing of the live generation, until the watermark is that of its successor.
	shownStanding atomic.Int32
	// unsettled is the request whose promotion was begun last, until it is known which generation is live. Only the
	// running goroutine uses it.
	unsettled switchRequest
	// interrupted is why the live updater has ended, until a repair or a promotion has dealt with it.
	interrupted error
	surveyed    atomic.Bool           // see Runner.Surveyed
	fenced      atomic.Bool           // the sink was fenced since open began
	requested   atomic.Bool           // a Rebuild or Redefine is running
	failure     atomic.Pointer[error] // the fatal error of the last build of the configured definition; may be nil

	shown     atomic.Pointer[Generation]   // the live generation; nil, or a pointer to nil, if none could be opened
	reachable atomic.Pointer[[]Reachable]  // nil until the sink has told which generation is live
	refused   atomic.Pointer[MissingError] // of the last change; may be nil
	waiting   atomic.Pointer[Waiting]      // nil except in StepWaiting
	leftovers chan struct{}                // has a value if the removal of a generation was blocked
}

// newGenerationSet returns the set of a view whose sink was not asked yet.
func newGenerationSet(p *projector, d Definition) *generationSet {
	gs := &generationSet{definitions: definitions{projector: p}, leftovers: make(chan struct{}, 1)}
	p.useTerm(d.Store)
	def := define(d)
	gs.wanted.Store(def)
	gs.served.Store(def)
	return gs
}
