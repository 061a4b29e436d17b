package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

// stopWithin is how long go test may take to end after an interrupt, or to close its output after it has ended.
const stopWithin = 30 * time.Second

// runner runs the steps of a plan and collects their results.
type runner struct {
	options
	out, raw io.Writer // safe for concurrent use
	results  results
}

// runStages compiles the packages and runs the stages. A failed step does not stop the others.
func (r *runner) runStages(ctx context.Context, p *plan) {
	start := time.Now()
	announce := func(text string) { fmt.Fprintf(r.out, "== %s (%.0fs)\n", text, time.Since(start).Seconds()) }
	announce("compile")
	if !r.compile(ctx, p) {
		return
	}
	for _, s := range p.stages {
		announce("stage " + s.name)
		var lanes sync.WaitGroup
		for _, l := range s.lanes {
			lanes.Go(func() {
				for _, st := range l.steps {
					r.runStep(ctx, st)
				}
				announce("lane " + l.name + " has ended")
			})
		}
		lanes.Wait()
		if ctx.Err() != nil {
			r.results.fail("the run was interrupted")
			return
		}
	}
}

// compile fills the build cache with the packages and their tests, on all processors. It links nothing. Without it,
// the lanes would compile the same packages at the same time, beside tests that have time limits.
func (r *runner) compile(ctx context.Context, p *plan) bool {
	var paths []string
	for _, s := range p.steps() {
		paths = append(paths, s.packages...)
	}
	slices.Sort(paths)
	var stderr strings.Builder
	cmd := goCommand(ctx, append([]string{"list", "-export", "-test"}, slices.Compact(paths)...))
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		fmt.Fprintf(r.out, "%sFAIL\t[build failed]\n", stderr.String())
		r.results.fail("the build failed, so no test ran: " + err.Error())
		return false
	}
	return true
}

// runStep runs go test. Results are never taken from its cache, which does not know about servers or about the binary
// that a test builds. The linker runs under nice, so that it uses the time in which the tests of other lanes wait.
func (r *runner) runStep(ctx context.Context, s *step) {
	if ctx.Err() != nil {
		return
	}
	args := append([]string{"test", "-json", "-count=1", "-p=1", "-vet=off", "-toolexec=nice"}, s.flags...)
	if r.run != "" {
		args = append(args, "-run="+r.run)
	}
	events := newEvents(r.out, r.raw, &r.results)
	cmd := goCommand(ctx, append(args, s.packages...))
	cmd.Env = append(os.Environ(), s.env...)
	cmd.Stdout, cmd.Stderr = events, r.out
	err := cmd.Run()
	events.finish(s.packages)
	switch {
	case events.failed:
	case err != nil:
		r.results.fail(fmt.Sprintf("%s: go test: %v", s.place, err))
	case events.tests == 0 && r.whole():
		r.results.fail(s.place + ": the step ran no test")
	}
}

func goCommand(ctx context.Context, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopWithin
	return cmd
}

// syncWriter lets several lanes write whole lines to one writer.
type syncWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (s *syncWriter) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.w.Write(p)
}
