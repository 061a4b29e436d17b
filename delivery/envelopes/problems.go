package envelopes

import (
	"encoding/json"
	"maps"
	"sync"

	"github.com/lanternist/lanternist/event"
)

// ProblemsMember is the member of an envelope's metadata that lists its problems as texts: why no event could be made,
// or how the event breaks its contract.
const ProblemsMember = "lanternist.problems"

// problems counts problems by what has them: a rule, a message, a table or an event type.
type problems struct {
	mu     sync.Mutex
	counts map[string]uint64
}

// add adds a problem to the envelope's metadata and counts it.
func (p *problems) add(e *event.Envelope, what string, cause error) {
	p.mu.Lock()
	if p.counts == nil {
		p.counts = map[string]uint64{}
	}
	p.counts[what]++
	p.mu.Unlock()

	var texts []string
	if json.Unmarshal(membersOf(e)[ProblemsMember], &texts) != nil {
		texts = nil // there are none yet, or the application wrote something else there
	}
	SetMember(e, ProblemsMember, append(texts, what+": "+cause.Error()))
}

// Problems returns how many problems there have been since the translator was made, by what had them: events that could
// not be made, or that broke their contract. An event that is read again counts again.
func (t *Translator) Problems() map[string]uint64 {
	t.problems.mu.Lock()
	defer t.problems.mu.Unlock()
	return maps.Clone(t.problems.counts)
}
