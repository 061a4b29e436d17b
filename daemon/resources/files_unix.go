//go:build unix

package resources

import "syscall"

// openFiles returns how many files the process may have open. It returns 0 if the limit is unknown or above 1<<20.
func openFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || limit.Cur > 1<<20 {
		return 0
	}
	return int(limit.Cur)
}
