package cluster

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"sync"
	"syscall"
)

// machine identifies the running kernel and the namespace of process IDs. It is "" on systems other than Linux.
var machine = sync.OnceValue(func() string {
	boot, bootErr := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, namespaceErr := os.Readlink("/proc/self/ns/pid")
	if bootErr != nil || namespaceErr != nil {
		return ""
	}
	sum := sha256.Sum256(append(boot, namespace...))
	return hex.EncodeToString(sum[:12])
})

// hasEnded reports whether a node's process ran on this machine and no longer exists.
func hasEnded(n Node) bool {
	if n.Machine == "" || n.Machine != machine() || n.PID <= 0 || n.PID == os.Getpid() {
		return false
	}
	p, err := os.FindProcess(n.PID)
	if err != nil {
		return false
	}
	defer p.Release() //nolint:errcheck // it only closes a handle
	return errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
