// Package gobuild compiles a program in the same way for releases, tests and benchmarks.
package gobuild

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// Command returns the command that builds a package into a file. It turns cgo off, unless a flag asks for the race
// detector, which needs it. With cgo, the mirror's cache would be in other memory than in a release.
func Command(ctx context.Context, pkg, file string, flags ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"build", "-o", file}, flags, []string{pkg})...)
	cgo := "CGO_ENABLED=0"
	if slices.Contains(append(strings.Fields(os.Getenv("GOFLAGS")), flags...), "-race") {
		cgo = "CGO_ENABLED=1"
	}
	cmd.Env = append(cmd.Environ(), cgo)
	return cmd
}

// Release is Command with the flags of a release, which flags can override. It ignores GOFLAGS and never uses cgo.
func Release(ctx context.Context, pkg, file string, flags ...string) *exec.Cmd {
	cmd := Command(ctx, pkg, file, slices.Concat([]string{"-trimpath", "-ldflags=-s -w"}, flags)...)
	cmd.Env = append(cmd.Env, "GOFLAGS=", "CGO_ENABLED=0")
	return cmd
}
