package main

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// recent is the longest time between a recent commit and the last one.
const recent = 4 * time.Hour

// history decides which subjects CI runs. It depends only on the commit, so a run can be repeated.
type history struct {
	commits int
	changed []string // files of the recent commits
}

func readHistory(ctx context.Context) (h history, err error) {
	times, err := outputOf(ctx, "git", "log", "--format=%ct")
	if err != nil {
		return h, err
	}
	var last int64
	if _, err := fmt.Sscan(times, &last); err != nil {
		return h, fmt.Errorf("time of the last commit: %w", err)
	}
	files, err := outputOf(ctx, "git", "log", "--format=", "--name-only", fmt.Sprint("--max-age=", last-int64(recent.Seconds())))
	return history{commits: strings.Count(times, "\n"), changed: strings.Fields(files)}, err
}

// order returns the names of the subjects, with the touched ones first. Each commit begins one subject later in the list.
// That subject is at least the second, so every subject gets its turn even if the touched ones would use all the time.
func (h history) order(subjects []subject) []string {
	var touched, others []string
	for i := range subjects {
		if s := subjects[(h.commits+i)%len(subjects)]; h.touches(s) {
			touched = append(touched, s.name)
		} else {
			others = append(others, s.name)
		}
	}
	if len(touched) > 0 && !h.touches(subjects[h.commits%len(subjects)]) {
		touched, others = slices.Insert(touched, 1, others[0]), others[1:]
	}
	return append(touched, others...)
}

func (h history) touches(s subject) bool {
	for _, file := range h.changed {
		for ; file != "."; file = path.Dir(file) {
			if slices.ContainsFunc(s.paths, func(pattern string) bool { return matches(pattern, file) }) {
				return true
			}
		}
	}
	return false
}

// budget is the time for subjects.
type budget struct {
	limit          time.Duration // 0: none
	expected, used time.Duration // by the subjects that have run
}

// allows reports whether a subject should end in time. It assumes that a slow machine stays as slow.
func (b budget) allows(s subject) bool {
	slowness := 1.0
	if b.expected > 0 {
		slowness = max(1, float64(b.used)/float64(b.expected))
	}
	return b.limit == 0 || b.used+time.Duration(float64(s.takes)*slowness) <= b.limit
}
