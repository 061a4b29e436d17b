// Package gobuild compiles a program in the same way for releases, tests and benchmarks.
package gobuild

import (
	"context"
	_ "embed"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// releaseFlags is GOFLAGS for releases, and for all targets of the Makefile. The flags make the compiler faster:
//
//   - The tag disable_grpc_modules leaves out parts of gRPC that Google's storage library needs only for that protocol.
//     A -tags on the command line replaces this one, and so must repeat it.
//   - -dwarf=false omits the information for debuggers, which the linker would drop. Stack traces and profiles stay whole.
//   - -d=gcstart=512 lets the compiler use 512 MiB before it collects garbage.
//   - -l turns off inlining in the two largest packages, which halves their time. They have a method for each request
//     to Elasticsearch or Redis. The code that reads and writes the connections is in other packages.
//
//go:embed flags
var releaseFlags string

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

// Release is Command with the flags of a release, which flags can override. It ignores the caller's GOFLAGS and never
// uses cgo.
func Release(ctx context.Context, pkg, file string, flags ...string) *exec.Cmd {
	cmd := Command(ctx, pkg, file, slices.Concat([]string{"-ldflags=-s -w"}, flags)...)
	cmd.Env = append(cmd.Env, "GOFLAGS="+releaseFlags, "CGO_ENABLED=0")
	return cmd
}
