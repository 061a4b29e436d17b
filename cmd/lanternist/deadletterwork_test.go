package main

import (
	"slices"
	"testing"
)

func TestInterruptedRedriveCountsUntriedLettersAsLeft(t *testing.T) {
	w := letterWork{
		State: "failed", Kind: "redrive", Letters: 9, Done: 2, Error: "apply has changed or removed it",
		Projectors: []letterWorkProjectors{{Projector: "relay.a", Letters: 9, Done: 2}},
	}
	if got := w.lines(); !slices.Equal(got, []string{"relay.a: 2 of 9 letters are gone, 7 are left"}) {
		t.Errorf("got %q", got)
	}
}
