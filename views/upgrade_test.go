package views

import "testing"

// If a view continued an outdated one, an apply or a migration during an upgrade would keep the old generation for ever.
func TestNoViewContinuesAnOutdatedOne(t *testing.T) {
	v := compileView(t, orderSummary)
	outdated := v.InPlaceOf("of an earlier version", v.Binding())
	if _, inPlace := v.Continuation(outdated); inPlace || v.Continues(outdated) {
		t.Errorf("in place: %t, as it is: %t", inPlace, v.Continues(outdated))
	}
}
