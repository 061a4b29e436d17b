package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// ticksPerSecond is USER_HZ, which is 100 for user programs on every Linux.
const ticksPerSecond = 100

// usageOf returns the usage of a running process. It reads /proc instead of the result of wait4, whose peak for a child
// includes the memory of its parent at the start.
func usageOf(pid int) (u usage, err error) {
	stat, err := readStat(pid)
	if err != nil {
		return u, err
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return u, fmt.Errorf("read peak memory: %w", err)
	}
	u.CPUSeconds = float64(stat.own) / ticksPerSecond
	// Some kernels do not count this, and some users may not read it.
	if counted, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid)); err == nil {
		if u.DiskBytes, err = parseIO(string(counted)); err != nil {
			return u, err
		}
		if u.ReadBytes, err = sumIO(string(counted), map[string]int64{"rchar": 1}); err != nil {
			return u, err
		}
		if u.DiskReadBytes, err = sumIO(string(counted), map[string]int64{"read_bytes": 1}); err != nil {
			return u, err
		}
	}
	u.PeakBytes, err = parseStatus(string(status))
	return u, err
}

// parseStatus returns VmHWM from /proc/<pid>/status, in bytes.
func parseStatus(text string) (int64, error) {
	for line := range strings.Lines(text) {
		value, ok := strings.CutPrefix(line, "VmHWM:")
		if !ok {
			continue
		}
		kib, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(value), "kB")), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("read peak memory: %w", err)
		}
		return kib << 10, nil
	}
	return 0, fmt.Errorf("read peak memory: no VmHWM in %q", text)
}

// parseIO returns write_bytes from /proc/<pid>/io, without data that was removed before it was written.
func parseIO(text string) (int64, error) {
	return sumIO(text, map[string]int64{"write_bytes": 1, "cancelled_write_bytes": -1})
}

// sumIO adds or subtracts counters of /proc/<pid>/io.
func sumIO(text string, signs map[string]int64) (bytes int64, err error) {
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		sign := signs[name]
		if sign == 0 {
			continue
		}
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return 0, fmt.Errorf("read counter %s: %w", name, err)
		}
		bytes += sign * n
	}
	return bytes, nil
}

// ownedChild makes a process end when the thread that started it ends.
func ownedChild() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
