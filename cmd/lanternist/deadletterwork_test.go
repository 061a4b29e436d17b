package main

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
)

func TestInterruptedRedriveCountsUntriedLettersAsLeft(t *testing.T) {
	w := letterWork{
		State: "failed", Kind: "redrive", Letters: 9, Done: 2, Error: "apply has changed or removed it",
		Projectors: []wire.ProjectorsWork{{Projector: "relay.a", Letters: 9, Done: 2}},
	}
	if got := w.lines(); !slices.Equal(got, []string{"relay.a: 2 of 9 letters are gone, 7 are left"}) {
		t.Errorf("got %q", got)
	}
}

func TestOneLetterIsSingular(t *testing.T) {
	for want, w := range map[string]letterWork{
		"relay.a: 1 of 1 letter is gone, 0 are left": {Kind: "redrive", Letters: 1, Projectors: []wire.ProjectorsWork{{Projector: "relay.a", Letters: 1, Done: 1}}},
		"relay.a: 0 of 1 letter is gone, 1 is left":  {Kind: "redrive", Letters: 1, Projectors: []wire.ProjectorsWork{{Projector: "relay.a", Letters: 1, Left: 1}}},
		"1 dead letter discarded.":                   {Kind: "discard", Letters: 1, Done: 1},
	} {
		if got := w.lines(); !slices.Equal(got, []string{want}) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for plural, want := range map[string]string{"events": "event", "batches": "batch", "sealed copies": "sealed copy"} {
		if got := singular(plural); got != want {
			t.Errorf("the singular of %q is %q, want %q", plural, got, want)
		}
	}
}

func TestListSuggestsRedriveOnlyForLiveGenerations(t *testing.T) {
	live, old, relay := wire.Letter{Projector: "line.postgres", Generation: 2}, wire.Letter{Projector: "line.postgres-g1", Generation: 1}, wire.Letter{Projector: "relay.a-g0"}
	const discard = "line.postgres-g1 is not live, so its letters affect no reader. Discard them: lanternist deadletters discard --projector line.postgres-g1"
	for _, c := range []struct {
		letters []wire.Letter
		want    []string
	}{
		{[]wire.Letter{live, relay}, []string{"Try them again: lanternist deadletters redrive --all"}},
		{[]wire.Letter{old, old}, []string{discard}},
		{[]wire.Letter{old, live}, []string{"Try those of line.postgres again: lanternist deadletters redrive --projector line.postgres", discard}},
	} {
		if got := nextSteps(c.letters); !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
