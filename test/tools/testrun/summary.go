package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
)

const slowestShown = 30

// results are the outcomes of all steps.
type results struct {
	tests    []*test
	packages []*test  // that have run tests; these have no name
	problems []string // failures that belong to no single test
}

func (r *results) addPackage(path string, seconds float64) {
	r.packages = append(r.packages, &test{pkg: path, seconds: seconds})
}

func (r *results) fail(problem string) { r.problems = append(r.problems, problem) }

// summarize prints the end of the report, with the failures last. It reports whether the run has passed.
func (r *results) summarize(out io.Writer, o options, took time.Duration) bool {
	r.printPackages(out)
	r.printSlowest(out)
	r.printSkipped(out, o.strict)
	var failures []string
	for _, t := range r.tests {
		if t.outcome == "fail" && !t.childFailed {
			failures = append(failures, t.String()+": "+cmp.Or(t.reason, "no message"))
		}
	}
	failures = append(failures, r.problems...)
	if len(failures) == 0 && len(r.tests) == 0 {
		failures = []string{"no test ran"}
	}
	if len(failures) > 0 {
		fmt.Fprintf(out, "\nFailed:\n  %s\n", strings.Join(failures, "\n  "))
	}
	fmt.Fprintf(out, "\nTests and subtests: %s in %v. The record is %s.\n", count(r.tests), took.Round(time.Second), o.record)
	if len(failures) > 0 {
		fmt.Fprintln(out, "FAIL")
		return false
	}
	fmt.Fprintln(out, "PASS")
	return true
}

func slowestFirst(a, b *test) int { return cmp.Compare(b.seconds, a.seconds) }

// printPackages lists the packages by the time of their tests. Those below a second share one line.
func (r *results) printPackages(out io.Writer) {
	if len(r.packages) == 0 {
		return
	}
	fmt.Fprintln(out, "\nPackages:")
	quick, seconds := 0, 0.0
	for _, p := range slices.SortedStableFunc(slices.Values(r.packages), slowestFirst) {
		if p.seconds >= 1 {
			fmt.Fprintf(out, "%8.1fs  %s\n", p.seconds, p.pkg)
		} else {
			quick, seconds = quick+1, seconds+p.seconds
		}
	}
	if quick > 0 {
		fmt.Fprintf(out, "%8.1fs  %d below a second\n", seconds, quick)
	}
}

// printSlowest lists a subtest only if its time is not part of its parent's, which is so for parallel subtests.
func (r *results) printSlowest(out io.Writer) {
	slowest := slices.DeleteFunc(slices.Clone(r.tests), func(t *test) bool {
		for p := t.parent; p != nil; p = p.parent {
			if p.seconds >= t.seconds {
				return true
			}
		}
		return t.outcome == "skip"
	})
	slices.SortStableFunc(slowest, slowestFirst)
	if len(slowest) > 0 {
		fmt.Fprintln(out, "\nSlowest:")
	}
	for _, t := range slowest[:min(len(slowest), slowestShown)] {
		fmt.Fprintf(out, "%8.1fs  %s\n", t.seconds, t)
	}
}

// printSkipped counts the skipped tests by reason. It names those that were selected; with strict, they fail the run.
func (r *results) printSkipped(out io.Writer, strict bool) {
	counts, names := map[string]int{}, map[string]string{}
	for _, t := range r.tests {
		if t.outcome != "skip" {
			continue
		}
		counts[t.reason]++
		if t.excluded {
			continue
		}
		names[t.reason] += fmt.Sprintf("        %s\n", t)
		if strict {
			r.fail(fmt.Sprintf("%s was skipped, and no other run has it: %s", t, t.reason))
		}
	}
	if len(counts) > 0 {
		fmt.Fprintln(out, "\nSkipped:")
	}
	for _, reason := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(out, "%6d  %s\n%s", counts[reason], reason, names[reason])
	}
}

// String returns the last element of the package's path and the name of the test.
func (t *test) String() string { return t.pkg[strings.LastIndexByte(t.pkg, '/')+1:] + "." + t.name }

func count(tests []*test) string {
	n := map[string]int{}
	for _, t := range tests {
		n[t.outcome]++
	}
	return fmt.Sprintf("%d passed, %d failed, %d skipped", n["pass"], n["fail"], n["skip"])
}
