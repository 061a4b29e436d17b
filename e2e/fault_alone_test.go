package e2e

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/testing/faults"
)

// TestFaultAlone causes every kind of fault of a storm separately, with the same traffic and readers. After each it
// compares everything. Each group of kinds has its own storm, and the storms run in parallel.
func TestFaultAlone(t *testing.T) {
	if !faults.Heavy() {
		t.Skipf("heavy: set %s=all", faults.VariableSize)
	}
	groups := map[string][]kind{}
	for _, k := range kinds() {
		groups[k.group()] = append(groups[k.group()], k)
	}
	random := randomSource(t)
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		own := rand.New(rand.NewPCG(random.Uint64(), 0))
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			causeInTurn(t, groups[name], own)
		})
	}
}

// group returns the name of the storm in which TestFaultAlone causes the fault.
func (k kind) group() string {
	switch k.uses {
	case usesSource, usesSearch, usesCache:
		return k.uses
	default:
		return usesDaemon
	}
}

// causeInTurn causes faults one after the other in a new storm, and then compares its journal.
func causeInTurn(t *testing.T, list []kind, random *rand.Rand) {
	s := newStorm(t, random)
	s.alone = true
	s.blow()
	for _, k := range list {
		k.Heavy = true
		own, damaged := rand.New(rand.NewPCG(random.Uint64(), 0)), t.Failed()
		t.Run(k.ID, func(t *testing.T) {
			if damaged {
				t.Skip("an earlier fault of this storm has failed, and this one would be judged by its damage")
			}
			s.causeAlone(t, k, faults.Cause(t, k.Fault), own)
		})
	}
	s.stopTraffic()
	t.Log(s.tally())
	s.judgeJournal(t)
}

// causeAlone causes one fault under traffic. It waits until everything committed by the end of the fault is shown, and
// compares everything.
func (s *storm) causeAlone(t *testing.T, k kind, result *faults.Result, random *rand.Rand) {
	t.Helper()
	answers := s.answers()
	if err := k.cause(t.Context(), s, random); err != nil && !tolerable(err) {
		t.Fatal(err)
	}
	began := time.Now()
	noise := s.silence()
	defer noise()
	s.settle(t)
	result.Recovered(time.Since(began))
	s.wrong(t)
	compared := s.judge(t)
	s.audit.collect()
	result.Parked(0) // settle waits until there are none
	result.Notef("%d documents compared, %d answers to reads with tokens, none old", compared, s.answers()-answers)
}

func (s *storm) answers() (n int64) {
	for _, r := range s.readers {
		n += r.answers.Load()
	}
	return n
}
