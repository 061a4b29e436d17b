package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	subjectsFile = ".ci/subjects"
	subjectsMax  = 10
	partTimeMax  = 15 * time.Minute

	// upgrades is the subject that .ci/run always runs. All other subjects have parts, and .ci/part chooses among those.
	upgrades = "upgrades"

	// Tests without a subject have one of these in its place.
	core   = "core"
	manual = "a manual run"
)

// partName matches SUBJECT/PART.
var partName = regexp.MustCompile(`^[a-z]+/[a-z-]+$`)

// plan has all parts of subjects, and all tests.
type plan struct {
	parts    []string
	packages []*pkg
}

// step is one run of go test.
type step struct {
	name     string
	run      string // its flag -run
	packages []*pkg
}

// readPlan returns the plan of the module in the current folder, or all its problems.
func readPlan(ctx context.Context) (*plan, error) {
	text, err := os.ReadFile(subjectsFile)
	if err != nil {
		return nil, err
	}
	var p plan
	if p.parts, err = parseParts(string(text)); err != nil {
		return nil, err
	}
	if p.packages, err = listPackages(ctx); err != nil {
		return nil, err
	}
	// go test starts packages in this order. Those with the most tests come first, so that none is left to run alone.
	slices.SortStableFunc(p.packages, func(a, b *pkg) int { return cmp.Compare(b.testBytes, a.testBytes) })
	return &p, p.check()
}

// parseParts returns the names in the text of subjectsFile.
func parseParts(text string) (parts []string, err error) {
	var problems []error
	subjects := map[string]bool{}
	for i, line := range strings.Split(text, "\n") {
		problem := func(text string) { problems = append(problems, fmt.Errorf("%s:%d: %s", subjectsFile, i+1, text)) }
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		name := words[0]
		if len(words) != 2 || slices.Contains(parts, name) || subjectOf(name) == core || name != upgrades && !partName.MatchString(name) {
			problem("write a new name of the form subject/part, and its time")
			continue
		}
		if takes, err := time.ParseDuration(words[1]); err != nil || takes <= 0 || takes > partTimeMax {
			problem("write a time of at most 15m; divide a part that takes longer")
		}
		parts, subjects[subjectOf(name)] = append(parts, name), true
	}
	if len(subjects) > subjectsMax {
		problems = append(problems, fmt.Errorf("%s has %d subjects, want at most %d; add a part to a subject instead", subjectsFile, len(subjects), subjectsMax))
	}
	return parts, errors.Join(problems...)
}

// subjectOf returns the subject of a part.
func subjectOf(part string) string {
	subject, _, _ := strings.Cut(part, "/")
	return subject
}

// check returns an error unless each test is in the core, is manual, or has a known part.
func (p *plan) check() error {
	var problems []error
	parts := map[string]string{} // by the name of a test
	for _, pkg := range p.packages {
		for _, test := range slices.Sorted(maps.Keys(pkg.tests)) {
			part := pkg.tests[test]
			switch {
			case part == core || part == manual:
				continue
			case !slices.Contains(p.parts, part):
				problems = append(problems, fmt.Errorf("%s.%s: %s is not in %s; name one of its parts, or add a line", pkg.ImportPath, test, part, subjectsFile))
			case cmp.Or(parts[test], part) != part: // -run applies to all packages of a step
				problems = append(problems, fmt.Errorf("%s.%s: rename it; %s has a test of this name", pkg.ImportPath, test, parts[test]))
			}
			parts[test] = part
		}
	}
	for _, part := range p.parts {
		if len(newStep(part, p.packages).packages) == 0 {
			problems = append(problems, fmt.Errorf("%s: %s has no test; remove it", subjectsFile, part))
		}
	}
	return errors.Join(problems...)
}

// newStep returns the run of the core or of a part, for the tests in these packages.
func newStep(part string, packages []*pkg) step {
	st := step{name: part}
	var tests []string
	for _, p := range packages {
		before := len(tests)
		for test, name := range p.tests {
			if name == part {
				tests = append(tests, test)
			}
		}
		if len(tests) > before {
			st.packages = append(st.packages, p)
		}
	}
	if part != core {
		slices.Sort(tests)
		st.run = "^(" + strings.Join(slices.Compact(tests), "|") + ")$"
	}
	return st
}

// steps returns the runs for the arguments of the command.
func (p *plan) steps(names []string, run string) (steps []step, err error) {
	var parts []string
	var packages []*pkg
	for _, name := range names {
		known := false
		for _, part := range append([]string{core}, p.parts...) {
			if matches(name, part) || matches(name, subjectOf(part)) {
				parts, known = append(parts, part), true
			}
		}
		for _, pkg := range p.packages {
			if strings.HasPrefix(name, "./") && pkg.in(name) {
				packages, known = append(packages, pkg), true
			}
		}
		if !known {
			return nil, fmt.Errorf("%s is not the core, a subject or part of %s, or a ./PACKAGE", name, subjectsFile)
		}
	}
	if packages == nil {
		packages = p.packages
	}
	switch {
	case run != "" && parts != nil:
		return nil, errors.New("name either subjects or tests")
	case run != "":
		return []step{{name: "selected tests", run: run, packages: packages}}, nil
	case parts == nil:
		parts = []string{core}
	}
	for _, part := range parts {
		if st := newStep(part, packages); len(st.packages) > 0 {
			steps = append(steps, st)
		}
	}
	return steps, nil
}

// matches is path.Match. A malformed pattern matches nothing.
func matches(pattern, name string) bool {
	matched, err := path.Match(pattern, name)
	return err == nil && matched
}
