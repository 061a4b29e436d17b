package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// processStat is a part of /proc/<pid>/stat.
type processStat struct {
	parent int
	own    int // ticks of user and system time
	reaped int // the same of its children that have ended
}

func readStat(pid int) (s processStat, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return s, fmt.Errorf("read CPU time: %w", err)
	}
	return parseStat(string(text))
}

// parseStat parses "pid (name) state …". The name may contain anything, also parentheses.
func parseStat(text string) (s processStat, err error) {
	var skipped string
	var user, system, childUser, childSystem int
	fields := []any{&skipped, &s.parent} // fields 3 to 17 of proc_pid_stat(5)
	for range 9 {
		fields = append(fields, &skipped)
	}
	fields = append(fields, &user, &system, &childUser, &childSystem)
	if _, err := fmt.Sscan(text[strings.LastIndexByte(text, ')')+1:], fields...); err != nil {
		return s, fmt.Errorf("read CPU time from %q: %w", text, err)
	}
	s.own, s.reaped = user+system, childUser+childSystem
	return s, nil
}

// parentOf returns the parent of a running process.
func parentOf(pid int) (int, error) {
	s, err := readStat(pid)
	return s.parent, err
}

// familyCPU returns the CPU time of a process and its children, in seconds. It includes children that have ended.
func familyCPU(pid int) (float64, error) {
	for {
		before, err := readStat(pid)
		if err != nil {
			return 0, err
		}
		children, err := childrenTicks(pid)
		if err != nil {
			return 0, err
		}
		after, err := readStat(pid)
		// A child that ended meanwhile may have been counted twice, or not at all.
		if err != nil || after.reaped == before.reaped {
			return float64(after.own+after.reaped+children) / ticksPerSecond, err
		}
	}
}

// childrenTicks returns the CPU time of the running children of a process.
func childrenTicks(parent int) (ticks int, err error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return 0, fmt.Errorf("list processes: %w", err)
	}
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue // not a process
		}
		s, err := readStat(pid)
		switch {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ESRCH), errors.Is(err, fs.ErrPermission):
			// It has ended, or belongs to another user.
		case err != nil:
			return 0, err
		case s.parent == parent:
			ticks += s.own + s.reaped
		}
	}
	return ticks, nil
}
