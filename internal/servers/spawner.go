package servers

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
)

// spawner starts all processes of a stack from one operating system thread that lives as long as the stack. The kernel
// sends a parent-death signal when the *thread* that started the process ends. Go ends a thread if the goroutine that
// is locked to it ends.
type spawner struct {
	requests chan func()
	done     chan struct{}
}

var errSpawnerClosed = errors.New("stack is closed")

func newSpawner() *spawner {
	s := &spawner{requests: make(chan func()), done: make(chan struct{})}
	go func() {
		runtime.LockOSThread()
		// Otherwise the thread would end here. Other processes may have been started from it before, and would
		// end with it.
		defer runtime.UnlockOSThread()
		for {
			select {
			case f := <-s.requests:
				f()
			case <-s.done:
				return
			}
		}
	}()
	return s
}

// start starts cmd. When this process ends, cmd receives deathSignal.
func (s *spawner) start(cmd *exec.Cmd, deathSignal os.Signal) error {
	bindToParent(cmd, deathSignal)
	result := make(chan error, 1)
	request := func() { result <- cmd.Start() }
	select {
	case s.requests <- request:
	case <-s.done:
		return errSpawnerClosed
	}
	if err := <-result; err != nil {
		return err
	}
	return watchParent(cmd.Process.Pid)
}

func (s *spawner) close() { close(s.done) }
