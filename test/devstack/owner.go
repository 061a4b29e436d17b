package devstack

import (
	"fmt"
	"os"
)

// process identifies a process. The system may use its id again after it has ended, but then with another start time.
type process struct {
	PID     int
	Started string // in the system's format
	name    string
}

// runs reports whether this process still runs, and not a later one with the same id.
func (p process) runs() bool {
	now, ok := lookUp(p.PID)
	return ok && now.Started == p.Started
}

func (p process) String() string { return fmt.Sprintf("%d-%s", p.PID, p.Started) }

// runOwner returns the process that owns the shared stack: the `go test` that started this test binary. If the binary
// was started by hand or by a debugger, it is this process.
func runOwner() (process, error) {
	if parent, ok := lookUp(os.Getppid()); ok && parent.name == "go" {
		return parent, nil
	}
	return thisProcess()
}

func thisProcess() (process, error) {
	self, ok := lookUp(os.Getpid())
	if !ok {
		return process{}, fmt.Errorf("process %d: cannot read when it started", os.Getpid())
	}
	return self, nil
}
