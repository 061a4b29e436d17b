package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var example = packages{module: "m", paths: []string{"m/a", "m/a/x", "m/ab", "m/b", "m/c"}}

const examplePlan = `# a comment
stage first
  lane light
    test others  # another
  lane servers
    test A='one two' -run='^Test(A|B)#$' \
      ./a/...
stage second
  lane alone
    test ./b
`

func TestPlan(t *testing.T) {
	for parts, want := range map[string]string{
		"":              "[m/ab m/c] [m/a m/a/x] [m/b]",
		"first":         "[m/ab m/c] [m/a m/a/x]",
		"alone ./a":     "[m/a] [m/b]",
		"./c/ ./a/...":  "[m/c] [m/a m/a/x]",
		"servers ./a/x": "[m/a m/a/x]",
	} {
		p, err := parsePlan("plan", examplePlan)
		if err != nil {
			t.Fatal(err)
		}
		if s := p.steps()[1]; !slices.Equal(s.env, []string{"A=one two"}) || !slices.Equal(s.flags, []string{"-run=^Test(A|B)#$"}) {
			t.Errorf("environment %q, flags %q", s.env, s.flags)
		}
		if err := p.resolve(example); err != nil {
			t.Fatal(err)
		}
		if err := p.keep(strings.Fields(parts), example); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range p.steps() {
			got = append(got, fmt.Sprint(s.packages))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("parts %q: %v, want %s", parts, got, want)
		}
	}
}

func TestPlanWithProblems(t *testing.T) {
	_, err := parsePlan("plan", "lane a\ntest ./a\nstage\nstage s\nlane l\ntest -run X ./a\ntest -v\nheavy ./a X\nheavy ./a ( b c\nrun\ntest 'a")
	inOrder(t, fmt.Sprint(err), "plan:1: write lane", "plan:2: a test needs", "plan:3: write stage", `plan:6: "X" is not`,
		"plan:7: the test names no package", "plan:8: write heavy", "plan:9: error parsing regexp", `plan:10: unknown word "run"`,
		"plan:11: a quote is not closed")
	_, err = parsePlan("plan", "stage s\n")
	inOrder(t, fmt.Sprint(err), "no line that begins with test")

	p, err := parsePlan("plan", "stage s\nlane l\ntest ./moved\nheavy ./gone/... T r c")
	if err != nil {
		t.Fatal(err)
	}
	inOrder(t, fmt.Sprint(p.resolve(example)), "plan:3: there is no package ./moved", "plan:4: there is no package ./gone/...")
}

// TestPlansOfTheRepository also checks that `make test` leaves no package out.
func TestPlansOfTheRepository(t *testing.T) {
	t.Chdir("../../..")
	all, err := listPackages(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(".ci/*.plan")
	if err != nil || !slices.Contains(files, ".ci/test.plan") {
		t.Fatalf("plans %v, %v", files, err)
	}
	for _, file := range files {
		p, err := readPlan(file)
		if err == nil {
			err = p.resolve(all)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range all.paths {
			if file == ".ci/test.plan" && !slices.ContainsFunc(p.steps(), func(s *step) bool { return slices.Contains(s.packages, path) }) {
				t.Errorf("%s does not run %s", file, path)
			}
		}
	}
}
