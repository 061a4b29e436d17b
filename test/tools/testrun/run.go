package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

// stopWithin is how long go test may take to end after an interrupt, or to close its output after it has ended.
const stopWithin = 30 * time.Second

// runner runs steps and collects their results.
type runner struct {
	options
	out, raw io.Writer
	results  results
}

// runSteps runs one step after another. A failed test does not stop the later steps.
func (r *runner) runSteps(ctx context.Context, steps []step) {
	for _, s := range steps {
		fmt.Fprintf(r.out, "== %s\n", s.name)
		start := time.Now()
		if err := errors.Join(r.runStep(ctx, s), context.Cause(ctx)); err != nil {
			r.results.fail(s.name + ": " + err.Error())
			return
		}
		fmt.Fprintf(r.out, "== %s took %v\n", s.name, time.Since(start).Round(time.Second))
	}
}

func (r *runner) runStep(ctx context.Context, s step) error {
	var paths []string
	for _, p := range s.packages {
		paths = append(paths, p.ImportPath)
	}
	args, err := r.testArgs(s, paths)
	if err != nil {
		return err
	}
	// Compile first, so that the compiler does not run beside tests that have time limits. Coverage has its own build.
	if r.cover == "" {
		if _, err := outputOf(ctx, "go", append([]string{"list", "-export", "-test"}, paths...)...); err != nil {
			return fmt.Errorf("the build failed, so no test ran: %w", err)
		}
	}
	first := len(r.results.tests)
	events := newEvents(r.out, r.raw, &r.results)
	cmd := command(ctx, "go", args...)
	cmd.Stdout, cmd.Stderr = events, events
	err = cmd.Run()
	events.finish(paths)
	if err != nil && !events.failed {
		r.results.fail(fmt.Sprintf("%s: go test: %v", s.name, err))
	}
	for _, t := range r.results.tests[first:] {
		t.excluded = t.outcome == "skip" && s.excludes(t)
	}
	return nil
}

// excludes reports whether the plan leaves a test to another run.
func (s step) excludes(t *test) bool {
	for _, p := range s.packages {
		if part := p.tests[t.name]; p.ImportPath == t.pkg && part != "" {
			return part == manual || s.name == core && part != core
		}
	}
	return false
}

// testArgs returns the arguments of go test. Tests often wait for services, so more run at a time than there are
// processors. The linker needs less time without its garbage collector.
func (r *runner) testArgs(s step, paths []string) ([]string, error) {
	args := append([]string{
		"test", "-json", "-vet=off", "-toolexec=env GOGC=off GOMEMLIMIT=2GiB", "-run=" + s.run, fmt.Sprint("-timeout=", r.timeout),
		fmt.Sprint("-p=", runtime.GOMAXPROCS(0)+1), fmt.Sprint("-parallel=", max(4, runtime.GOMAXPROCS(0))),
	}, paths...)
	if r.strict || s.name != core { // other tests build programs and fetch packages, which the cache does not notice
		args = append(args, "-count=1")
	}
	if r.cover == "" {
		return args, nil
	}
	dir, err := filepath.Abs(filepath.Join(r.cover, strings.ReplaceAll(s.name, "/", "-")))
	if err != nil {
		return nil, err
	}
	// Daemons inherit the variable.
	return append(args, "-coverpkg=./...", "-exec=env 'GOCOVERDIR="+dir+"'", "-args", "-test.gocoverdir="+dir), os.MkdirAll(dir, 0o755)
}

func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopWithin
	return cmd
}

// outputOf returns the standard output of a subcommand. An error includes its standard error.
func outputOf(ctx context.Context, program string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := command(ctx, program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", program, args[0], err, stderr.String())
	}
	return string(out), nil
}
