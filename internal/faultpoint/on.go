//go:build faultpoint

package faultpoint

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Enabled reports whether the binary has fault points.
const Enabled = true

var (
	chosen, nth = parse(os.Getenv(Variable))
	hits        atomic.Int64
	holds       = os.Getenv(VariableHold)
)

// holdPoll is how often a waiting process checks whether it may continue.
const holdPoll = 2 * time.Millisecond

// hold waits if a file exists for this place.
func hold(place []string) {
	if holds == "" {
		return
	}
	file := filepath.Join(holds, HoldFile(place...))
	if os.Rename(file, file+".held") != nil {
		return // it is not there
	}
	for {
		if _, err := os.Stat(file + ".held"); err != nil {
			return
		}
		time.Sleep(holdPoll)
	}
}

// parse splits "place#n". If n is missing or no number, it is 1.
func parse(text string) (place string, n int64) {
	place, count, _ := strings.Cut(text, "#")
	if n, err := strconv.ParseInt(count, 10, 64); err == nil {
		return place, n
	}
	return place, 1
}

// Hit ends the process if this is the chosen place. The elements of its name are joined by slashes.
func Hit(place ...string) {
	hold(place)
	if chosen == "" || strings.Join(place, "/") != chosen || hits.Add(1) != nth {
		return
	}
	self, err := os.FindProcess(os.Getpid())
	if err == nil {
		err = self.Kill()
	}
	if err != nil {
		panic("faultpoint: " + err.Error())
	}
	select {} // the signal will end the process; do nothing more
}

// Error returns the error that an operation must fail with, or nil. The folder that VariableFaults names has a file for
// each place that fails. Its name has the place's elements, joined by dots. It contains "eio", or the time that the
// operation takes, such as "200ms".
func Error(place ...string) error {
	dir := os.Getenv(VariableFaults)
	if dir == "" {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(dir, strings.Join(place, ".")))
	if err != nil {
		return nil //nolint:nilerr // there is no such fault now
	}
	fault := strings.TrimSpace(string(text))
	if took, err := time.ParseDuration(fault); err == nil {
		time.Sleep(took)
		return nil
	}
	return fmt.Errorf("%s: %w", strings.Join(place, " "), syscall.EIO)
}
