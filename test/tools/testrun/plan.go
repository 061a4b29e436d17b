package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	subjectsFile = ".ci/subjects"
	subjectMax   = 15 * time.Minute

	// Tests without a subject have one of these in its place.
	core   = "core"
	manual = "a manual run"
)

// subject is a line of subjectsFile.
type subject struct {
	name  string
	takes time.Duration
	paths []string // patterns of the folders and files that it tests
}

// plan has all subjects and all tests.
type plan struct {
	subjects []subject
	packages []*pkg
}

// step is one run of go test.
type step struct {
	subject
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
	if p.subjects, err = parseSubjects(string(text)); err != nil {
		return nil, err
	}
	if p.packages, err = listPackages(ctx); err != nil {
		return nil, err
	}
	// go test starts packages in this order. Those with the most tests come first, so that none is left to run alone.
	slices.SortStableFunc(p.packages, func(a, b *pkg) int { return cmp.Compare(b.testBytes, a.testBytes) })
	return &p, p.check()
}

func parseSubjects(text string) (all []subject, err error) {
	var problems []error
	seen := map[string]bool{core: true}
	for i, line := range strings.Split(text, "\n") {
		problem := func(text string) { problems = append(problems, fmt.Errorf("%s:%d: %s", subjectsFile, i+1, text)) }
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		if len(words) < 3 || seen[words[0]] {
			problem("write a new name, its time and its folders")
			continue
		}
		s := subject{name: words[0], paths: words[2:]}
		if s.takes, err = time.ParseDuration(words[1]); err != nil || s.takes <= 0 || s.takes > subjectMax {
			problem("write a time of at most 15m; divide a subject that takes longer")
		}
		for _, pattern := range s.paths {
			if found, err := filepath.Glob(pattern); err != nil || len(found) == 0 {
				problem("no folder or file matches " + pattern)
			}
		}
		all, seen[s.name] = append(all, s), true
	}
	return all, errors.Join(problems...)
}

// check returns an error unless each test is in the core, is manual, or has a known subject.
func (p *plan) check() error {
	var problems []error
	subjects := map[string]string{} // by the name of a test
	for _, pkg := range p.packages {
		for _, test := range slices.Sorted(maps.Keys(pkg.tests)) {
			name := pkg.tests[test]
			switch {
			case name == core || name == manual:
				continue
			case !slices.ContainsFunc(p.subjects, func(s subject) bool { return s.name == name }):
				problems = append(problems, fmt.Errorf("%s.%s: add its subject %s to %s", pkg.ImportPath, test, name, subjectsFile))
			case cmp.Or(subjects[test], name) != name: // -run applies to all packages of a step
				problems = append(problems, fmt.Errorf("%s.%s: rename it; the subject %s has a test of this name", pkg.ImportPath, test, subjects[test]))
			}
			subjects[test] = name
		}
	}
	for _, s := range p.subjects {
		if len(s.step(p.packages).packages) == 0 {
			problems = append(problems, fmt.Errorf("%s: the subject %s has no test; remove it", subjectsFile, s.name))
		}
	}
	return errors.Join(problems...)
}

// step returns the run of the subject's tests in these packages.
func (s subject) step(packages []*pkg) step {
	st := step{subject: s}
	var tests []string
	for _, p := range packages {
		before := len(tests)
		for test, name := range p.tests {
			if name == s.name {
				tests = append(tests, test)
			}
		}
		if len(tests) > before {
			st.packages = append(st.packages, p)
		}
	}
	if s.name != core {
		slices.Sort(tests)
		st.run = "^(" + strings.Join(slices.Compact(tests), "|") + ")$"
	}
	return st
}

// steps returns the runs for the arguments of the command.
func (p *plan) steps(parts []string, run string) (steps []step, err error) {
	var subjects []subject
	var packages []*pkg
	for _, part := range parts {
		known := false
		for _, s := range append([]subject{{name: core}}, p.subjects...) {
			if matches(part, s.name) {
				subjects, known = append(subjects, s), true
			}
		}
		for _, pkg := range p.packages {
			if strings.HasPrefix(part, "./") && pkg.in(part) {
				packages, known = append(packages, pkg), true
			}
		}
		if !known {
			return nil, fmt.Errorf("%s is not the core, a subject of %s or a ./PACKAGE", part, subjectsFile)
		}
	}
	if packages == nil {
		packages = p.packages
	}
	switch {
	case run != "" && subjects != nil:
		return nil, errors.New("name either subjects or tests")
	case run != "":
		return []step{{subject: subject{name: "selected tests"}, run: run, packages: packages}}, nil
	case subjects == nil:
		subjects = []subject{{name: core}}
	}
	for _, s := range subjects {
		if st := s.step(packages); len(st.packages) > 0 {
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
