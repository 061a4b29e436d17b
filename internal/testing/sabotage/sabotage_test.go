package sabotage

import "testing"

// TestNothingIsOff checks that no safeguard is off by default, with or without the tag.
func TestNothingIsOff(t *testing.T) {
	for _, s := range All {
		if Off(s) {
			t.Errorf("%s is off", s)
		}
	}
}
