package servers

import (
	"os"
	"os/exec"
)

// RunChild runs a command that does not outlive this process, and that a terminal's Ctrl-C does not reach. It calls
// started when the command has a process.
func RunChild(cmd *exec.Cmd, started func()) error {
	s := newSpawner()
	defer s.close()
	if err := s.start(cmd, os.Kill); err != nil {
		return err
	}
	started()
	return cmd.Wait()
}
