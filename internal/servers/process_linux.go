package servers

import (
	"os"
	"os/exec"
	"syscall"
)

// bindToParent puts cmd in its own process group, so that a terminal's Ctrl-C does not reach it. The kernel sends it
// signal when the thread that starts it ends.
func bindToParent(cmd *exec.Cmd, signal os.Signal) {
	attr := sysProcAttr(cmd)
	attr.Setpgid = true
	attr.Pdeathsig = signal.(syscall.Signal)
}

// watchParent does nothing, because the kernel ends the process.
func watchParent(int) error { return nil }
