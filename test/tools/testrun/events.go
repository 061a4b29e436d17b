package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
)

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // seconds
}

// test is one test or subtest.
type test struct {
	pkg, name string
	parent    *test
	outcome   string // pass, fail or skip; empty until the test has ended
	seconds   float64
	reason    string // why it was skipped, or the message that it most likely failed with

	excluded    bool // skipped, because it belongs to another run
	paused      bool // waits in t.Parallel
	childFailed bool
	output      strings.Builder
}

// running is a package whose result has not arrived yet.
type running struct {
	tests  []*test // in the order of their start
	byName map[string]*test
	output strings.Builder // that belongs to no test
	failed bool            // a test has failed
}

// events reads the output of one go test -json. It prints results as they arrive, and adds them to those of the run.
type events struct {
	out, raw io.Writer
	results  *results

	partial []byte // a line without its end
	running map[string]*running
	ended   map[string]bool
	failed  bool // a failure was reported
}

func newEvents(out, raw io.Writer, results *results) *events {
	return &events{out: out, raw: raw, results: results, running: map[string]*running{}, ended: map[string]bool{}}
}

func (e *events) Write(p []byte) (int, error) {
	e.partial = append(e.partial, p...)
	for {
		end := bytes.IndexByte(e.partial, '\n') + 1
		if end == 0 {
			return len(p), nil
		}
		line := e.partial[:end]
		e.partial = e.partial[end:]
		if _, err := e.raw.Write(line); err != nil {
			return 0, fmt.Errorf("store the record: %w", err)
		}
		var ev event
		if json.Unmarshal(line, &ev) != nil {
			ev = event{Action: "build-output", Output: string(line)}
		}
		e.handle(ev)
	}
}

func (e *events) handle(ev event) {
	if ev.Action == "build-output" {
		fmt.Fprint(e.out, ev.Output)
	}
	if ev.Package == "" {
		return
	}
	p := e.running[ev.Package]
	if p == nil {
		p = &running{byName: map[string]*test{}}
		e.running[ev.Package] = p
	}
	t := p.byName[ev.Test]
	switch ev.Action {
	case "run":
		p.start(ev)
	case "pause", "cont":
		if t != nil {
			t.paused = ev.Action == "pause"
		}
	case "output":
		if t != nil && t.outcome == "" {
			t.output.WriteString(ev.Output)
		} else { // such as the panic of a test that has just failed
			p.output.WriteString(ev.Output)
		}
	case "pass", "fail", "skip":
		if ev.Test == "" {
			e.endPackage(ev)
		} else if t != nil {
			t.seconds = ev.Elapsed
			e.endTest(p, t, ev.Action, fmt.Sprintf("%.2fs", t.seconds))
		}
	}
}

func (p *running) start(ev event) {
	t := &test{pkg: ev.Package, name: ev.Test}
	// The name of a subtest may itself contain slashes.
	for name := ev.Test; t.parent == nil && strings.Contains(name, "/"); {
		name = name[:strings.LastIndexByte(name, '/')]
		t.parent = p.byName[name]
	}
	p.tests, p.byName[t.name] = append(p.tests, t), t
}

// endTest records the outcome of a test and prints a failure. detail stands in parentheses after its name.
func (e *events) endTest(p *running, t *test, outcome, detail string) {
	t.outcome = outcome
	switch outcome {
	case "skip":
		t.reason = parseOutput(t.output.String()).skipReason()
	case "fail":
		o := parseOutput(t.output.String())
		t.reason, p.failed = o.headline(), true
		if t.parent != nil {
			t.parent.childFailed = true
		}
		fmt.Fprintf(e.out, "--- FAIL: %s (%s)\n%s", t.name, detail, o.excerpt())
	}
	t.output.Reset()
	e.results.tests = append(e.results.tests, t)
}

// endPackage prints the line of a package. A test that started and has not ended is a failure.
func (e *events) endPackage(ev event) {
	p := e.running[ev.Package]
	delete(e.running, ev.Package)
	e.ended[ev.Package] = true
	if len(p.tests) > 0 {
		e.results.addPackage(ev.Package, ev.Elapsed)
	}
	waiting := 0
	for _, t := range slices.Backward(p.tests) { // subtests before their parents
		switch {
		case t.outcome != "":
		case t.paused && !strings.Contains(t.output.String(), "\npanic: "): // a timeout is output of the last test that printed
			waiting++
		default:
			e.endTest(p, t, "fail", "never ended")
		}
	}
	if waiting > 0 {
		e.results.fail(fmt.Sprintf("%s: %d parallel tests never got their turn", ev.Package, waiting))
	}
	switch {
	case ev.Action == "fail" || p.failed || waiting > 0:
		e.failed = true
		o := parseOutput(p.output.String())
		fmt.Fprintf(e.out, "%sFAIL\t%s\t%.3fs\n", o.excerpt(), ev.Package, ev.Elapsed)
		if !p.failed {
			e.results.fail(ev.Package + " failed outside of its tests: " + o.headline())
		}
	case len(p.tests) > 0:
		took := fmt.Sprintf("%.3fs", ev.Elapsed)
		if strings.Contains(p.output.String(), "\t(cached)") {
			took = "(cached)"
		}
		fmt.Fprintf(e.out, "ok  \t%s\t%s\t%s\n", ev.Package, took, count(p.tests))
	}
}

// finish is called when go test has ended. A package of the step that has no result is a failure.
func (e *events) finish(expected []string) {
	var missing []string
	for _, path := range expected {
		if e.running[path] != nil {
			e.endPackage(event{Action: "fail", Package: path})
		} else if !e.ended[path] {
			missing = append(missing, path)
		}
	}
	if len(missing) > 0 {
		e.failed = true
		e.results.fail(fmt.Sprintf("go test ended without a result for %d packages, first %s", len(missing), missing[0]))
	}
}
