package e2e

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestFaultAloneDaemon(t *testing.T) {
	testplan.Subject(t, "faults/storms")
	causeInTurn(t, usesDaemon)
}

func TestFaultAloneSource(t *testing.T) {
	testplan.Subject(t, "faults/storms")
	causeInTurn(t, usesSource)
}

func TestFaultAloneSearch(t *testing.T) {
	testplan.Subject(t, "faults/storms-sinks")
	causeInTurn(t, usesSearch)
}

func TestFaultAloneCache(t *testing.T) {
	testplan.Subject(t, "faults/storms-sinks")
	causeInTurn(t, usesCache)
}

// group returns the name of the storm in which causeInTurn causes the fault.
func (k kind) group() string {
	switch k.uses {
	case usesSource, usesSearch, usesCache:
		return k.uses
	default:
		return usesDaemon
	}
}

// causeInTurn causes the faults of a group one after the other in a new storm, and then compares its journal. A storm
// needs the whole machine, so the caller must not be parallel.
func causeInTurn(t *testing.T, group string) {
	random := randomSource(t)
	s := newStorm(t, random, group == usesSearch)
	s.alone = true
	s.blow()
	for _, k := range slices.DeleteFunc(kinds(), func(k kind) bool { return k.group() != group }) {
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
