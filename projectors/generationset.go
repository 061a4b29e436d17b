package projectors

import (
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/projectors/sink"
)

// generationSet has the generations of a view in one sink. It creates, fills, opens, promotes and retires them. Only
// the goroutine that holds building changes it.
type generationSet struct {
	definitions
	building  sync.Mutex // held while a generation is opened, built or removed
	inventory inventory
	standings sync.Map // of Standing, by the numbers of earlier generations
	// shownStanding is the Standing of the live generation. After a promotion, it changes only once the watermark has.
	shownStanding atomic.Int32
	// unsettled is the request whose promotion began last. It is cleared once the live generation is known. Only the
	// runner's goroutine uses it.
	unsettled switchRequest
	// interrupted is the error that ended the live updater. A repair or a promotion clears it.
	interrupted error
	// lost is the definition that readers had when the sink went back. It is nil once a generation is followed again.
	lost               *definition
	reachableIsCurrent atomic.Bool           // see Runner.ReachableIsCurrent
	fenced             atomic.Bool           // the sink was fenced since open began
	term               atomic.Uint64         // of the last fence; 0 if another process may have written the view since
	requested          atomic.Bool           // a Rebuild or Redefine is running
	failure            atomic.Pointer[error] // the fatal error of the last build of the configured definition; may be nil

	shown     atomic.Pointer[sink.Generation] // the live generation; nil, or a pointer to nil, if none could be opened
	reachable atomic.Pointer[[]Reachable]     // nil until the live generation is known
	refused   atomic.Pointer[MissingError]    // of the last change; may be nil
	waiting   atomic.Pointer[Waiting]         // nil except in StepWaiting
	leftovers chan struct{}                   // has a value if the removal of a generation was blocked
}

// newGenerationSet returns the set of a view whose sink was not asked yet.
func newGenerationSet(p *projector, d Definition) *generationSet {
	gs := &generationSet{projector: p, leftovers: make(chan struct{}, 1)}
	p.useTerm(d.Store)
	def := define(d)
	gs.wanted.Store(def)
	gs.served.Store(def)
	return gs
}
