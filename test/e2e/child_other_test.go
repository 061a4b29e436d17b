//go:build !linux

package e2e

import "syscall"

// child returns nil, because only Linux can end a child with its parent.
func child() *syscall.SysProcAttr { return nil }
