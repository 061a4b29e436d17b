package e2e

import "syscall"

// child makes a process end when the test that started it ends, for any reason.
func child() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
