//go:build faultpoint

package faultpoint

import (
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// The Go runtime reads clocks through the kernel's vDSO, so a preloaded library such as libfaketime has no effect on
// it. A time namespace cannot change the wall clock. This file therefore replaces the runtime's pointer to
// clock_gettime by a function that adds a number of seconds to the wall clock.
var (
	systemClock uintptr // the vDSO's clock_gettime
	clockShift  int64   // in seconds
)

// replaceClock makes the runtime add clockShift to the wall clock. It reports false if the kernel has no vDSO.
func replaceClock() bool

// clockPoll is how often the file with the shift is read.
const clockPoll = 50 * time.Millisecond

func init() {
	file := os.Getenv(VariableClock)
	if file == "" {
		return
	}
	if !replaceClock() {
		panic("faultpoint: " + VariableClock + " needs a kernel with a vDSO")
	}
	go func() {
		for range time.Tick(clockPoll) {
			text, _ := os.ReadFile(file) // without the file, the shift is 0
			seconds, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
			atomic.StoreInt64(&clockShift, seconds)
		}
	}()
}
