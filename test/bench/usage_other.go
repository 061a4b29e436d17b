//go:build !linux

package main

import "syscall"

// usageOf returns nothing, because only Linux reports the usage of a running process.
func usageOf(int) (usage, error) { return usage{}, nil }

// parentOf returns 0, for the same reason.
func parentOf(int) (int, error) { return 0, nil }

// familyCPU returns 0, for the same reason.
func familyCPU(int) (float64, error) { return 0, nil }

// ownedChild returns nil, because only Linux can end a child with its parent.
func ownedChild() *syscall.SysProcAttr { return nil }
