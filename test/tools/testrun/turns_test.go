package main

import (
	"strings"
	"testing"
	"time"
)

func TestOrderOfSubjects(t *testing.T) {
	subjects := []subject{
		{name: "a", paths: []string{"cdc"}}, {name: "b", paths: []string{"views"}},
		{name: "c", paths: []string{"e2e/cluster*"}}, {name: "d", paths: []string{"journal"}},
	}
	for want, h := range map[string]history{
		"a b c d": {4, []string{"viewsmore/a.go", "e2e/api_test.go"}},
		"b c d a": {5, nil},
		"a d b c": {4, []string{"cdc/a.go", "journal/segments/a.go"}},
		"c a d b": {4, []string{"e2e/cluster_test.go", "journal/a.go"}},
	} {
		if got := strings.Join(h.order(subjects), " "); got != want {
			t.Errorf("%v: %s, want %s", h, got, want)
		}
	}
}

func TestBudget(t *testing.T) {
	const m = time.Minute
	for b, want := range map[budget]bool{
		{}: true, {limit: 5 * m}: true, {limit: 4 * m}: false, {limit: -m}: false,
		{limit: 10 * m, expected: 4 * m, used: 4 * m}: true,
		{limit: 10 * m, expected: 2 * m, used: 4 * m}: false,
		{limit: 8 * m, expected: 8 * m, used: 4 * m}:  false,
	} {
		if got := b.allows(subject{takes: 5 * m}); got != want {
			t.Errorf("%+v allows five minutes: %v", b, got)
		}
	}
}
