package testplan

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// This file gives random tests their seed. LANTERNIST_SEED sets it for all of them. CI uses 1, except for the part
// that the commit selects. That seed comes from the commit, so each commit tries other inputs and each run can be repeated.

const seedVariable = "LANTERNIST_SEED"

// Seed logs and returns the seed of the run, or a random one if the run has none. A test with several rounds calls it
// once, and derives the rounds from the result.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(rand.Uint32())
	if text := os.Getenv(seedVariable); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("%s is %q, want a whole number that is not negative", seedVariable, text)
		}
	}
	t.Logf("repeat with %s=%d", seedVariable, seed)
	return seed
}
