package main

import (
	"fmt"
	"go/build"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestPlan(t *testing.T) {
	p := plan{subjects: []subject{{name: "faults-a"}, {name: "faults-b"}}, packages: []*pkg{
		{ImportPath: "/a", tests: map[string]string{"TestA": core, "TestB": "faults-a", "TestC": "faults-b"}},
		{ImportPath: "/a/x", tests: map[string]string{"TestD": "faults-a", "TestE": manual}},
		{ImportPath: "/ab", tests: map[string]string{"TestF": core}},
	}}
	for parts, want := range map[string]string{
		"":               " /a /ab;",
		"./a/...":        " /a;",
		"./ab/":          " /ab;",
		"faults-a":       "^(TestB|TestD)$ /a /a/x;",
		"faults-* ./a/x": "^(TestD)$ /a/x;",
		"*":              " /a /ab;^(TestB|TestD)$ /a /a/x;^(TestC)$ /a;",
	} {
		steps, err := p.steps(strings.Fields(parts), "")
		got := ""
		for _, s := range steps {
			got += s.run
			for _, p := range s.packages {
				got += " " + p.ImportPath
			}
			got += ";"
		}
		if err != nil || got != want {
			t.Errorf("parts %q: %q, %v; want %q", parts, got, err, want)
		}
	}
}

func TestPlanWithProblems(t *testing.T) {
	_, err := parseSubjects("a 1m\nb 16m .\nb 1m .\nc 1m moved # a comment\ncore 1m .")
	inOrder(t, fmt.Sprint(err), "subjects:1: write a new name", "subjects:2: write a time of at most 15m", "subjects:3: write a new name",
		"subjects:4: no folder or file matches moved", "subjects:5: write a new name")

	module(t, map[string]string{
		subjectsFile: "one 1m a\ntwo 1m a\nempty 1m a",
		"a":          `func TestA(t *testing.T) { testplan.Subject(t, "on") }; func TestB(t *testing.T) { testplan.Subject(t, "one") }`,
		"b":          `func TestB(t *testing.T) { testplan.Subject(t, "two") }`,
	})
	expect(t, "", 2, "a.TestA: add its subject on to", "b.TestB: rename it", "the subject empty has no test")

	module(t, map[string]string{subjectsFile: "one 1m a", "a": `func helper(t *testing.T) { testplan.Subject(t, "one") }
		func TestA(t *testing.T) { t.Run("x", func(t *testing.T) { testplan.Subject(t, "one") }) }
		func TestB(t *testing.T) { testplan.Subject(t, name) }
		func TestC(t *testing.T) { testplan.Subject(t, "core") }`})
	expect(t, "", 2, "a_test.go:4:", "call testplan in the first statement", "a_test.go:5:", "a_test.go:6:", "a_test.go:7:")
}

// otherBuilds has the packages with tests that the normal build leaves out, and the tag that adds them.
var otherBuilds = map[string]string{
	"./internal/faultpoint": "faultpoint", "./daemon/resources": "cgo",
}

func TestOtherBuilds(t *testing.T) {
	testplan.Subject(t, "tools")
	t.Chdir("../../..")
	for dir, tag := range otherBuilds {
		cmd := command(t.Context(), "go", "test", "-tags="+tag, dir)
		if tag == "cgo" {
			cmd.Env = append(os.Environ(), "CGO_ENABLED=1")
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v: %v\n%s", cmd.Args, err, out)
		}
	}
}

// TestEveryTestIsReached fails for a test that belongs to neither the core nor a subject. Only the listed tests may be
// manual. A test that skips itself in any other way fails a run with -strict.
func TestEveryTestIsReached(t *testing.T) {
	t.Chdir("../../..")
	testplan.DependsOn(t, ".")
	p, err := readPlan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range p.packages {
		for name, subject := range p.tests {
			if subject == manual && name != "TestIdleCost" && name != "TestCostOfPipelineScreen" && !strings.HasPrefix(name, "TestRelease") {
				t.Errorf("%s.%s is manual; give it a subject, unless it needs root, hours or a quiet machine", p.ImportPath, name)
			}
		}
		ci := build.Default
		ci.GOOS, ci.GOARCH, ci.BuildTags = "linux", "amd64", []string{otherBuilds["."+strings.TrimPrefix(p.ImportPath, p.Module.Path)]}
		for _, file := range p.IgnoredGoFiles {
			ignored := pkg{Dir: p.Dir, tests: map[string]string{}}
			if err := ignored.readTests(file); err != nil {
				t.Fatal(err)
			}
			if built, err := ci.MatchFile(p.Dir, file); err != nil || !built && len(ignored.tests) > 0 {
				t.Errorf("%s/%s: CI does not build its tests (error: %v); replace its build tag by a subject", p.ImportPath, file, err)
			}
		}
	}
}
