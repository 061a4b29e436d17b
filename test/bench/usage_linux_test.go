package main

import (
	"os"
	"strings"
	"testing"
)

func TestUsage(t *testing.T) {
	stat, err := parseStat("42 (a (b) c) S 1 42 42 0 -1 4194560 1 2 3 4 150 25 7 8 20 0 9 0 100 200 300")
	if err != nil || stat != (processStat{parent: 1, own: 175, reaped: 15}) {
		t.Errorf("CPU time %v, %v", stat, err)
	}
	peak, err := parseStatus("Name:\tx\nVmPeak:\t  999 kB\nVmHWM:\t   2048 kB\nVmRSS:\t 1 kB\n")
	if err != nil || peak != 2<<20 {
		t.Errorf("peak %v, %v", peak, err)
	}
	written, err := parseIO("rchar: 9\nwchar: 8\nsyscr: 7\nsyscw: 6\nread_bytes: 5\nwrite_bytes: 8192\ncancelled_write_bytes: 4096\n")
	if err != nil || written != 4096 {
		t.Errorf("written %v, %v", written, err)
	}
	if _, err := parseIO("write_bytes: much\n"); err == nil {
		t.Error("what is no number is no error")
	}
	for _, text := range []string{"", "42 (x) S 1", "42 (x) S 1 42 42 0 -1 4194560 1 2 3 4 a 25"} {
		if _, err := parseStat(text); err == nil {
			t.Errorf("%q is no error", text)
		}
	}
	for _, text := range []string{"", "VmHWM:\tmuch kB\n"} {
		if _, err := parseStatus(text); err == nil {
			t.Errorf("%q is no error", text)
		}
	}
	u, err := usageOf(os.Getpid())
	if err != nil || u.PeakBytes < 1<<20 {
		t.Errorf("usage of this process: %+v, %v", u, err)
	}
	if _, err := usageOf(-1); err == nil || !strings.Contains(err.Error(), "CPU time") {
		t.Errorf("usage of no process: %v", err)
	}
}
