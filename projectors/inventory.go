package projectors

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// GenerationStatus describes one generation that the sink has.
type GenerationStatus struct {
	Number  int       `json:"number"`
	Live    bool      `json:"live"` // readers see it
	Created time.Time `json:"created"`
	Current bool      `json:"current"` // built by the view's present definition
	// Offset and LSN are those of its checkpoint. They change only while the generation is live or being built.
	Offset event.Offset `json:"offset"`
	LSN    string       `json:"lsn"`
	// Refusal is the reason why Rollback cannot use the generation. It is "" if it can, and for the live one.
	Refusal string `json:"refusal,omitempty"`
}

// heldGeneration is a generation as the runner last saw it.
type heldGeneration struct {
	info sink.Info
	cp   sink.Checkpoint // the zero value if the generation has no checkpoint
	// known reports whether the generation was examined. If so, a zero cp means that it has no checkpoint.
	known bool
}

// inventory caches which generations the sink has. It is safe for concurrent use.
type inventory struct {
	mu   sync.Mutex
	held map[int]heldGeneration
}

// reset replaces the inventory by the generations that the sink has listed.
func (s *inventory) reset(infos []sink.Info) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = map[int]heldGeneration{}
	for _, info := range infos {
		s.held[info.Number] = heldGeneration{info: info}
	}
}

func (s *inventory) put(info sink.Info) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held == nil {
		s.held = map[int]heldGeneration{}
	}
	s.held[info.Number] = heldGeneration{info: info}
}

// addUnknown adds a generation that the sink has created since it was last asked, at the request of a process that no
// longer runs.
func (s *inventory) addUnknown(info sink.Info) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, held := s.held[info.Number]; !held {
		s.held[info.Number] = heldGeneration{info: info}
	}
}

func (s *inventory) remove(number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.held, number)
}

// saved records the checkpoint that the sink has.
func (s *inventory) saved(number int, cp sink.Checkpoint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g, ok := s.held[number]; ok {
		g.cp, g.known = cp, true
		g.cp.Served = cp.Served || g.info.Live
		s.held[number] = g
	}
}

// relabel records another definition of a generation.
func (s *inventory) relabel(info sink.Info) {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.held[info.Number]
	g.info = info
	s.held[info.Number] = g
}

// promoted records which generation readers see.
func (s *inventory) promoted(number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n, g := range s.held {
		g.info.Live = n == number
		s.held[n] = g
	}
}

func (s *inventory) get(number int) (heldGeneration, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	g, ok := s.held[number]
	return g, ok
}

// live returns the generation that readers see, or false if no generation is live.
func (s *inventory) live() (heldGeneration, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.held {
		if g.info.Live {
			return g, true
		}
	}
	return heldGeneration{}, false
}

// others returns the generations that readers do not see, the most recently live one first. It sorts them by their
// checkpoints, which no longer change.
func (s *inventory) others() []heldGeneration {
	all := slices.DeleteFunc(s.list(), func(g heldGeneration) bool { return g.info.Live })
	slices.SortFunc(all, func(a, b heldGeneration) int {
		return cmp.Or(cmp.Compare(b.cp.Offset, a.cp.Offset), b.cp.Time.Compare(a.cp.Time), cmp.Compare(b.info.Number, a.info.Number))
	})
	return all
}

// list returns all generations in ascending order of number.
func (s *inventory) list() []heldGeneration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.held), func(a, b heldGeneration) int { return cmp.Compare(a.info.Number, b.info.Number) })
}

// refusal returns, as an errBuild, why readers cannot be sent back to a generation, as far as that is known without
// I/O.
func (gs *generationSet) refusal(info sink.Info, cp sink.Checkpoint) error {
	switch w := gs.waiting.Load(); {
	case w != nil && w.Number == info.Number:
		return errBuild{"waits for its switch"}
	case !cp.Served:
		return errBuild{"was never live, or could not be looked at"}
	case cp.Stale != nil:
		return errStale
	case !gs.sameHistory(info.Epoch):
		return errBuild{fmt.Sprintf("is of epoch %q, the source is of %q", info.Epoch, gs.cfg.Epoch)}
	}
	if standing, _ := gs.standing(info.Number); standing != Current {
		return errEarlierVersion
	}
	if known := gs.knownDefinition(info); known.def == nil {
		return errBuild{refusedDefinition(known.refusal)}
	}
	if err := gs.beforeGap(cp); err != nil {
		return err
	}
	return gs.holds(cp)
}

// refusedDefinition explains that a generation cannot be continued because of its definition.
func refusedDefinition(reason error) string {
	text := "cannot be continued, because " + cmp.Or(reason, errors.New("its definition has not been read yet")).Error()
	switch {
	case errors.Is(reason, errReplacedTable), errors.Is(reason, errOtherRules): // no edit of the file helps
		return text
	case errors.Is(reason, errChangedTables):
		return text + "; undo the migration first"
	}
	return text + "; put the old definition into the view's file, and run `lanternist apply`"
}

// generationStatuses lists the generations in ascending order of number. It does no I/O.
func (gs *generationSet) generationStatuses() []GenerationStatus {
	var all []GenerationStatus
	wanted := gs.wanted.Load()
	for _, g := range gs.inventory.list() {
		standing, _ := gs.standing(g.info.Number)
		s := GenerationStatus{
			Number: g.info.Number, Live: g.info.Live, Created: g.info.Created, Current: wanted.built(g.info) && standing == Current,
			Offset: g.cp.Offset, LSN: g.cp.LSN.String(),
		}
		if err := gs.refusal(g.info, g.cp); err != nil && !s.Live {
			s.Refusal = err.Error()
		}
		all = append(all, s)
	}
	return all
}
