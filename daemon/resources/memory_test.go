package resources

import (
	"os"
	"runtime/debug"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

func TestSmallHeapsGetRoom(t *testing.T) {
	for mib, want := range map[uint64]int{0: 400, 7: 400, 8: 200, 30: 100, 56: 50, 4000: 50} {
		if got := gcPercentFor(mib << 20); got != want {
			t.Errorf("a heap of %d MiB may grow by %d%%, want %d%%", mib, got, want)
		}
	}
}

// The goal includes memory outside of Go, so the limit for Go must leave it out.
func TestMemoryOutsideOfGoIsNotGivenTwice(t *testing.T) {
	if os.Getenv("GOMEMLIMIT") != "" || os.Getenv("GOGC") != "" {
		t.Skip("the environment goes before the configuration")
	}
	percent := debug.SetGCPercent(100)
	limit := debug.SetMemoryLimit(-1)
	defer func() {
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	}()
	c := &config.Config{}
	c.Projectors.Memory, c.Source.BatchBytes, c.Mirror.Cache = 64<<20, 1<<20, 64<<20
	BoundMemory(c)
	want := int64(2*(64+16+16)<<20 - 256<<20/6) // a sixth of the goal is for the code
	if !cacheOutside {
		want += 64 << 20
	}
	if got := debug.SetMemoryLimit(-1); got != want {
		t.Errorf("Go may take %d MiB, want %d", got>>20, want>>20)
	}
}

// The first row is 10,000 streams. The collector runs all the time if the limit is close to the memory in use.
func TestStreamsLeaveRoomForGarbage(t *testing.T) {
	const goal = 240 << 20
	for _, c := range []struct{ stacks, heap, free int64 }{{79, 300, 229}, {79, 600, 233}, {16, 100, 172}, {15, 200, 25}} {
		limit := goal + streamRoom(c.stacks<<20, c.heap<<20, goal)
		if free := limit>>20 - c.stacks - c.heap; free != c.free {
			t.Errorf("%d MiB of stacks and %d MiB of heap leave %d MiB, want %d", c.stacks, c.heap, free, c.free)
		}
	}
}
