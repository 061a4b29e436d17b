//go:build faultpoint

package faultpoint

import (
	"sync/atomic"
	"testing"
	"time"
)

// TestShiftedClock checks that a shift changes the wall clock, and not the monotonic one.
func TestShiftedClock(t *testing.T) {
	const shift = 1000 * time.Hour
	if systemClock == 0 && !replaceClock() {
		t.Fatal("the kernel has no vDSO")
	}
	before := time.Now()
	atomic.StoreInt64(&clockShift, -int64(shift.Seconds()))
	after := time.Now()
	atomic.StoreInt64(&clockShift, 0)
	if wall := after.Round(0).Sub(before); wall.Round(time.Hour) != -shift || after.Sub(before).Round(time.Hour) != 0 {
		t.Errorf("the wall clock has moved by %v, and the monotonic clock by %v", wall, after.Sub(before))
	}
}
