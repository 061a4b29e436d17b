package verify

import (
	"fmt"
	"maps"
	"testing"
)

func TestCorrectWritesOnlyWhatDiffers(t *testing.T) {
	c, s := world(t)
	want := maps.Clone(s.bodies)
	delete(s.bodies, "order 1")
	s.bodies["order 2"] = "{}"
	for n := range refreshSize {
		s.bodies[fmt.Sprint("extra ", n)] = "{}"
	}
	for _, wrong := range []int64{refreshSize + 2, 0} {
		if written, err := Correct(t.Context(), c); err != nil || written != wrong || !maps.Equal(s.bodies, want) {
			t.Errorf("%d written, want %d; %d documents, want %d; error %v", written, wrong, len(s.bodies), len(want), err)
		}
	}
}
