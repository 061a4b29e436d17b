package resources

import (
	"runtime"
	"testing"
)

func TestCollectorGetsAThreadOnSmallMachines(t *testing.T) {
	cpus := runtime.NumCPU()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(cpus))
	t.Setenv("GOMAXPROCS", "2")
	if setCollectorThread(true); runtime.GOMAXPROCS(0) != cpus {
		t.Error("the value of the environment was replaced")
	}
	t.Setenv("GOMAXPROCS", "")
	if setCollectorThread(true); runtime.GOMAXPROCS(0) != max(cpus, 4) {
		t.Errorf("with streams, %d processors have %d threads", cpus, runtime.GOMAXPROCS(0))
	}
	if setCollectorThread(false); runtime.GOMAXPROCS(0) > cpus {
		t.Errorf("after the streams, %d processors have %d threads", cpus, runtime.GOMAXPROCS(0))
	}
}
