package main

import (
	"fmt"
	"go/build"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestPlan(t *testing.T) {
	p := plan{parts: []string{"faults/a", "faults/b"}, packages: []*pkg{
		{ImportPath: "/a", tests: map[string]string{"TestA": core, "TestB": "faults/a", "TestC": "faults/b"}},
		{ImportPath: "/a/x", tests: map[string]string{"TestD": "faults/a", "TestE": manual}},
		{ImportPath: "/ab", tests: map[string]string{"TestF": core}},
	}}
	for names, want := range map[string]string{
		"":               " /a /ab;",
		"./a/...":        " /a;",
		"./ab/":          " /ab;",
		"faults/a":       "^(TestB|TestD)$ /a /a/x;",
		"faults/* ./a/x": "^(TestD)$ /a/x;",
		"faults":         "^(TestB|TestD)$ /a /a/x;^(TestC)$ /a;",
		"*":              " /a /ab;^(TestB|TestD)$ /a /a/x;^(TestC)$ /a;",
	} {
		steps, err := p.steps(strings.Fields(names), "")
		got := ""
		for _, s := range steps {
			got += s.run
			for _, p := range s.packages {
				got += " " + p.ImportPath
			}
			got += ";"
		}
		if err != nil || got != want {
			t.Errorf("%q: %q, %v; want %q", names, got, err, want)
		}
	}
}

func TestPlanWithProblems(t *testing.T) {
	_, err := parseParts("s/a\ns/b 16m\ns/b 1m\nwhole 1m # a comment\ncore/a 1m")
	inOrder(t, fmt.Sprint(err), "subjects:1: write a new name", "subjects:2: write a time of at most 15m", "subjects:3: write a new name",
		"subjects:4: write a new name", "subjects:5: write a new name")
	_, err = parseParts(strings.ReplaceAll("a b c d e f g h i j k ", " ", "/part 1m\n"))
	inOrder(t, fmt.Sprint(err), "has 11 subjects, want at most 10")

	module(t, map[string]string{
		subjectsFile: "s/one 1m\ns/two 1m\ns/empty 1m",
		"a":          `func TestA(t *testing.T) { testplan.Subject(t, "s") }; func TestB(t *testing.T) { testplan.Subject(t, "s/one") }`,
		"b":          `func TestB(t *testing.T) { testplan.Subject(t, "s/two") }`,
	})
	expect(t, "", 2, "a.TestA: s is not in .ci/subjects", "b.TestB: rename it", "s/empty has no test")

	module(t, map[string]string{subjectsFile: "s/one 1m", "a": `func helper(t *testing.T) { testplan.Subject(t, "s/one") }
		func TestA(t *testing.T) { t.Run("x", func(t *testing.T) { testplan.Subject(t, "s/one") }) }
		func TestB(t *testing.T) { testplan.Subject(t, name) }
		func TestC(t *testing.T) { testplan.Subject(t, "core") }`})
	expect(t, "", 2, "a_test.go:4:", "call testplan in the first statement", "a_test.go:5:", "a_test.go:6:", "a_test.go:7:")
}

// TestEveryPartIsChosen runs .ci/part for consecutive hashes. A script in the place of git makes up the commits.
func TestEveryPartIsChosen(t *testing.T) {
	t.Chdir("../../..")
	testplan.DependsOn(t, ".ci")
	text, err := os.ReadFile(subjectsFile)
	if err != nil {
		t.Fatal(err)
	}
	parts, err := parseParts(string(text))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	git := "#!/bin/sh\ncase $1 in rev-parse) echo \"${3%^*}\" ;; show) cat \"${2#*:}\" ;; esac\n"
	if err := os.WriteFile(filepath.Join(dir, "git"), []byte(git), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	for i, part := range slices.DeleteFunc(parts, func(part string) bool { return part == upgrades }) {
		hash := fmt.Sprintf("%07x%07x%026d", i, 16*i, 0)
		want := fmt.Sprintf("SUBJECT=%s SEED=%d\n", part, 16*i+1)
		if got, err := outputOf(t.Context(), ".ci/part", hash); err != nil || got != want {
			t.Errorf("commit %s: %q, %v; want %q", hash, got, err, want)
		}
	}
}

// otherBuilds has the packages with tests that the normal build leaves out, and the tag that adds them.
var otherBuilds = map[string]string{
	"./internal/faultpoint": "faultpoint", "./daemon/resources": "cgo",
}

func TestOtherBuilds(t *testing.T) {
	testplan.Subject(t, "tools/support")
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
		for name, part := range p.tests {
			if part == manual && name != "TestIdleCost" && name != "TestCostOfPipelineScreen" && !strings.HasPrefix(name, "TestRelease") {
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
