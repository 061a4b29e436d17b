package main

import (
	"os"
	"testing"
)

func TestFamily(t *testing.T) {
	if parent, err := parentOf(os.Getpid()); err != nil || parent != os.Getppid() {
		t.Errorf("parent %d, %v; want %d", parent, err, os.Getppid())
	}
	own, err := usageOf(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if all, err := familyCPU(os.Getppid()); err != nil || all < own.CPUSeconds {
		t.Errorf("CPU time of the parent's family %v, %v; want at least %v", all, err, own.CPUSeconds)
	}
	if _, err := familyCPU(-1); err == nil {
		t.Error("no process is no error")
	}
}
