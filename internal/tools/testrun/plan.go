package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// plan lists the tests of a run and their order. The package comment describes its file.
type plan struct {
	stages []*stage
	heavy  []*heavy
}

type stage struct {
	name  string
	lanes []*lane
}

type lane struct {
	name  string
	steps []*step
}

// step is one run of go test.
type step struct {
	place                string // file and line
	env, flags, patterns []string
	packages             []string // import paths; set by resolve
}

// heavy names tests that may be skipped, and the command that runs them.
type heavy struct {
	place, pattern  string
	tests           *regexp.Regexp
	reason, command string
	packages        []string // import paths; set by resolve
}

// matches reports whether the line covers a skipped test.
func (h *heavy) matches(t *test) bool {
	top, _, _ := strings.Cut(t.name, "/")
	return slices.Contains(h.packages, t.pkg) && h.tests.MatchString(top) && strings.Contains(t.reason, h.reason)
}

// others is the pattern for all packages that no step names.
const others = "others"

var assignment = regexp.MustCompile(`^[A-Z_][A-Z0-9_]*=`)

func readPlan(file string) (*plan, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return parsePlan(file, string(text))
}

// parsePlan returns the plan, or the problems of all its lines.
func parsePlan(file, text string) (*plan, error) {
	p := &plan{}
	var problems []error
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		place, line := fmt.Sprintf("%s:%d", file, i+1), lines[i]
		for strings.HasSuffix(line, `\`) && i+1 < len(lines) {
			i++
			line = strings.TrimSuffix(line, `\`) + " " + lines[i]
		}
		words, err := splitWords(line)
		if err == nil && len(words) > 0 {
			err = p.add(place, words[0], words[1:])
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", place, err))
		}
	}
	if len(problems) == 0 && len(p.steps()) == 0 {
		return nil, fmt.Errorf("%s: the plan has no line that begins with test", file)
	}
	return p, errors.Join(problems...)
}

// splitWords splits a line at spaces outside of single quotes, and drops its comment.
func splitWords(line string) (words []string, err error) {
	var word strings.Builder
	begun, quoted := false, false
	for _, r := range line + " " {
		switch {
		case r == '\'':
			begun, quoted = true, !quoted
		case r == '#' && !begun:
			return words, nil
		case quoted || r != ' ' && r != '\t':
			begun = true
			word.WriteRune(r)
		case begun:
			words, begun = append(words, word.String()), false
			word.Reset()
		}
	}
	if quoted {
		return nil, errors.New("a quote is not closed")
	}
	return words, nil
}

func (p *plan) add(place, keyword string, args []string) error {
	switch keyword {
	case "stage":
		if len(args) != 1 {
			return errors.New("write stage NAME")
		}
		p.stages = append(p.stages, &stage{name: args[0]})
	case "lane":
		if len(args) != 1 || len(p.stages) == 0 {
			return errors.New("write lane NAME, below a stage")
		}
		s := p.stages[len(p.stages)-1]
		s.lanes = append(s.lanes, &lane{name: args[0]})
	case "test":
		return p.addStep(place, args)
	case "heavy":
		if len(args) != 4 || slices.Contains(args, "") {
			return errors.New("write heavy ./PACKAGE TESTS 'REASON' 'COMMAND'")
		}
		tests, err := regexp.Compile("^(" + args[1] + ")$")
		if err != nil {
			return err
		}
		p.heavy = append(p.heavy, &heavy{place: place, pattern: args[0], tests: tests, reason: args[2], command: args[3]})
	default:
		return fmt.Errorf("unknown word %q; a line begins with stage, lane, test or heavy", keyword)
	}
	return nil
}

func (p *plan) addStep(place string, args []string) error {
	if len(p.stages) == 0 || len(p.stages[len(p.stages)-1].lanes) == 0 {
		return errors.New("a test needs a stage and a lane above it")
	}
	s := &step{place: place}
	for _, arg := range args {
		switch {
		case assignment.MatchString(arg):
			s.env = append(s.env, arg)
		case strings.HasPrefix(arg, "-"):
			s.flags = append(s.flags, arg)
		case strings.HasPrefix(arg, "./"), arg == others:
			s.patterns = append(s.patterns, arg)
		default:
			return fmt.Errorf("%q is not NAME=value, -flag=value, ./PACKAGE or %s", arg, others)
		}
	}
	if len(s.patterns) == 0 {
		return errors.New("the test names no package")
	}
	lanes := p.stages[len(p.stages)-1].lanes
	l := lanes[len(lanes)-1]
	l.steps = append(l.steps, s)
	return nil
}

// steps returns the steps of all stages and lanes.
func (p *plan) steps() (all []*step) {
	for _, s := range p.stages {
		for _, l := range s.lanes {
			all = append(all, l.steps...)
		}
	}
	return all
}

// resolve replaces patterns by packages. A pattern that matches no package is an error.
func (p *plan) resolve(all packages) error {
	var problems []error
	match := func(place, pattern string) []string {
		found := all.match(pattern)
		if len(found) == 0 {
			problems = append(problems, fmt.Errorf("%s: there is no package %s", place, pattern))
		}
		return found
	}
	rest := all.match("./...")
	for _, s := range p.steps() {
		for _, pattern := range s.patterns {
			if pattern != others {
				s.packages = append(s.packages, match(s.place, pattern)...)
			}
		}
		rest = slices.DeleteFunc(rest, func(path string) bool { return slices.Contains(s.packages, path) })
	}
	for _, s := range p.steps() {
		if slices.Contains(s.patterns, others) {
			s.packages = append(s.packages, rest...)
		}
	}
	for _, h := range p.heavy {
		h.packages = match(h.place, h.pattern)
	}
	return errors.Join(problems...)
}

// keep reduces the plan to the stages, lanes and packages that parts name. Without parts it keeps everything.
func (p *plan) keep(parts []string, all packages) error {
	if len(parts) == 0 {
		return nil
	}
	used, names := map[string]bool{}, []string{}
	for _, s := range p.stages {
		names = append(names, s.name)
		for _, l := range s.lanes {
			names = append(names, l.name)
			l.steps = slices.DeleteFunc(l.steps, func(st *step) bool {
				st.packages = slices.DeleteFunc(st.packages, func(path string) bool {
					wanted := false
					for _, part := range parts {
						if part == s.name || part == l.name || slices.Contains(all.match(part), path) {
							used[part], wanted = true, true
						}
					}
					return !wanted
				})
				return len(st.packages) == 0
			})
		}
		s.lanes = slices.DeleteFunc(s.lanes, func(l *lane) bool { return len(l.steps) == 0 })
	}
	p.stages = slices.DeleteFunc(p.stages, func(s *stage) bool { return len(s.lanes) == 0 })
	if unknown := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return used[part] }); len(unknown) > 0 {
		return fmt.Errorf("the plan has no part %s; name a ./PACKAGE or one of: %s",
			strings.Join(unknown, ", "), strings.Join(slices.Compact(names), ", "))
	}
	return nil
}
