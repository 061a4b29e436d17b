package resources

import (
	"os"
	"runtime"
)

// collectorProcs is the least GOMAXPROCS at which Go gives the garbage collector a thread of its own. Below it, the
// collector takes turns with the goroutines, and a collection of 10,000 streams delays their events by half a second.
const collectorProcs = 4

// setCollectorThread raises GOMAXPROCS on a small machine, or restores its default. It keeps a value from the
// environment. It also keeps one from the CPU quota of a container, where more threads would be throttled.
func setCollectorThread(own bool) {
	switch cpus := runtime.NumCPU(); {
	case os.Getenv("GOMAXPROCS") != "" || cpus >= collectorProcs:
	case !own:
		runtime.SetDefaultGOMAXPROCS()
	case runtime.GOMAXPROCS(0) == cpus:
		runtime.GOMAXPROCS(collectorProcs)
	}
}
