package resources

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
)

// gcPercent is how much may be allocated until the next garbage collection, in percent of the memory in use. Most of
// that memory is bounded caches, and most allocations are short-lived. With Go's default of 100, a large transaction
// would need twice the memory and save a few percent of CPU time.
const gcPercent = 50

// gcRoom is how much may be allocated until the next garbage collection in any case. Each collection scans the
// program's own data, so with a small heap gcPercent alone would spend a sixth of the CPU time on that.
const gcRoom = 32 << 20

// recentEvents is the size of the newest events that the journal keeps in memory: the default of
// journal.Config.CacheBytes.
const recentEvents = 16 << 20

// memoryGoal returns the expected memory of a configuration: twice what is in use at the same time, and the mirror's
// cache, which is always full.
func memoryGoal(c *config.Config) int64 {
	receiving := 16 * int64(c.Source.BatchBytes) // a batch of the journal with before-images, decoded and encoded
	return 2*(int64(c.Projectors.Memory)+recentEvents+receiving) + int64(c.Mirror.Cache)
}

// goMemory returns the part of the goal that Go manages. Its collector does not see other memory and would use that
// room a second time. A sixth of the goal is left for the program's code, which has about 70 MiB resident.
func goMemory(c *config.Config) int64 {
	managed := memoryGoal(c) - memoryGoal(c)/6
	if cacheOutside {
		return managed - int64(c.Mirror.Cache)
	}
	return managed
}

// BoundMemory makes the process return memory early, and the garbage collector work harder near the goal. This is no
// hard limit: one huge row can exceed it. GOGC and GOMEMLIMIT in the environment take precedence.
func BoundMemory(c *config.Config) {
	limit := os.Getenv("GOMEMLIMIT")
	if os.Getenv("GOGC") == "" && limit == "" {
		startPacing()
	}
	if limit == "" {
		limitGoal.Store(goMemory(c))
		debug.SetMemoryLimit(goMemory(c))
		startFollowingStreams()
	}
}

// limitGoal is the memory limit without streams.
var limitGoal atomic.Int64

// startFollowingStreams adapts the memory limit after each collection.
var startFollowingStreams = sync.OnceFunc(func() { followStreams(0) })

// followStreams raises the memory limit by what open streams need, if that is not the present room. Their memory stays
// in use, so with a fixed limit the collector would run all the time. It also gives the collector a thread meanwhile.
func followStreams(present int64) {
	used := []metrics.Sample{{Name: "/memory/classes/heap/stacks:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(used)
	goal := limitGoal.Load()
	room := streamRoom(int64(used[0].Value.Uint64()), int64(used[1].Value.Uint64()), goal)
	if room != present {
		debug.SetMemoryLimit(goal + room)
	}
	if (room > 0) != (present > 0) {
		setCollectorThread(room > 0)
	}
	runtime.AddCleanup(new(*byte), followStreams, room) // the next collection frees the pointer
}

// streamRoom returns how far the limit exceeds the goal while the goroutines of streams have some bytes of stacks.
// Each collection scans all streams, so the room above the memory in use grows with them. The stacks do not predict that
// memory, which also has results and unsent changes. The room changes in steps, because each change stops all goroutines.
func streamRoom(stacks, heap, goal int64) int64 {
	const step = 16 << 20
	if stacks < step {
		return 0
	}
	return (max(0, heap+stacks-goal) + 3*stacks) / step * step
}

// startPacing sets the collector's percentage now, and again after each collection.
var startPacing = sync.OnceFunc(func() { paceCollector(0) })

// paceCollector sets the percentage that the heap needs, if that is not the present one.
func paceCollector(present int) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	percent := gcPercentFor(live[0].Value.Uint64())
	if percent != present {
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), paceCollector, percent) // the next collection frees the pointer
}

// gcPercentFor returns the percentage that leaves about gcRoom above a live heap, and at least gcPercent. It changes in
// steps, because each change stops all goroutines.
func gcPercentFor(live uint64) int {
	const step = 8 << 20
	return max(gcPercent, int(100*gcRoom/((live/step+1)*step)))
}

// giveBackEvery is how often memory that Go does not manage is returned. In this time a few MiB accumulate, and
// returning them takes milliseconds.
const giveBackEvery = 10 * time.Second

// KeepMemory regularly returns free memory to the system until ctx ends. It returns the cause of that.
func KeepMemory(ctx context.Context) error {
	return backoff.Every(ctx, giveBackEvery, func() error {
		giveBack()
		return nil
	})
}
