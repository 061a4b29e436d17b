package pagetest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// watchdog kills the process group of its script when file descriptor 3 reaches its end. The test holds the other end
// of that pipe, so the group also ends when the test is killed.
const watchdog = `( { trap '' INT TERM HUP; read -r _ <&3; kill -KILL 0; } >/dev/null 2>&1 4>&- & ); exec 3<&-; `

// process is a bash with everything that it starts.
type process struct {
	cmd      *exec.Cmd
	lifeline *os.File
	done     chan struct{} // closed when bash has ended
}

// bash returns a command that runs the script in its own process group.
func bash(script string) *exec.Cmd {
	cmd := exec.CommandContext(context.Background(), "bash", "--noprofile", "--norc", "-c", watchdog+script, "bash")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// start starts a command from bash. The extra files get the descriptors from 4 on.
func start(cmd *exec.Cmd, extra ...*os.File) (*process, error) {
	if signal.Ignored(os.Interrupt) {
		// Children inherit an ignored signal, and ^C would not stop them. They do not inherit a handler.
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	watched, lifeline, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer watched.Close()
	cmd.ExtraFiles = append([]*os.File{watched}, extra...)
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, lifeline.Close())
	}
	p := &process{cmd: cmd, lifeline: lifeline, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		_ = cmd.Wait() // cmd.ProcessState has the result
	}()
	return p, nil
}

// ended reports whether bash has ended.
func (p *process) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// signal sends a signal to the whole group, as a terminal does.
func (p *process) signal(s syscall.Signal) error { return syscall.Kill(-p.cmd.Process.Pid, s) }

// kill ends the whole group and waits for bash.
func (p *process) kill() error {
	err := p.signal(syscall.SIGKILL)
	if errors.Is(err, syscall.ESRCH) {
		err = nil
	}
	err = errors.Join(err, p.lifeline.Close())
	<-p.done
	return err
}
