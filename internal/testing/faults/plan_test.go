package faults_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// planFile has the steps of make faults.
const planFile = ".ci/faults.plan"

var (
	faultTest = regexp.MustCompile(`(?m)^func (Test(?:Fault|Sabotage)\w*)\(`)
	testList  = regexp.MustCompile(`\^TestFault\(([\w|]+)\)\$`)
)

// TestPlanRunsEveryFaultOnce checks that exactly one step of the plan runs each test of a fault, and that the plan
// names only packages and tests that exist.
func TestPlanRunsEveryFaultOnce(t *testing.T) {
	repository := os.DirFS("../../..")
	plan, err := fs.ReadFile(repository, planFile)
	if err != nil {
		t.Fatal(err)
	}
	steps, tests := planSteps(t, string(plan)), faultTests(t, repository)
	for pkg, names := range tests {
		for _, name := range names {
			n := 0
			for _, s := range steps {
				if s.runs(pkg, name) {
					n++
				}
			}
			if n != 1 {
				t.Errorf("%d steps of %s run %s of %s, want 1", n, planFile, name, pkg)
			}
		}
	}
	for _, s := range steps {
		for _, pkg := range s.packages {
			if len(tests[pkg]) == 0 {
				t.Errorf("%s names %s, which has no test of a fault", planFile, pkg)
			}
		}
	}
	for _, list := range testList.FindAllStringSubmatch(string(plan), -1) {
		for name := range strings.SplitSeq(list[1], "|") {
			if !slices.Contains(tests["./e2e"], "TestFault"+name) {
				t.Errorf("%s names TestFault%s, which ./e2e does not have", planFile, name)
			}
		}
	}
}

// planStep is one run of go test.
type planStep struct {
	packages  []string
	run, skip *regexp.Regexp // skip may be nil
}

func (s planStep) runs(pkg, test string) bool {
	return slices.Contains(s.packages, pkg) && s.run.MatchString(test) && (s.skip == nil || !s.skip.MatchString(test))
}

// planSteps returns the lines of a plan that begin with test.
func planSteps(t *testing.T, plan string) (steps []planStep) {
	t.Helper()
	for line := range strings.Lines(strings.NewReplacer("\\\n", " ", "'", "").Replace(plan)) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] != "test" {
			continue
		}
		var s planStep
		for _, word := range words {
			switch flag, value, _ := strings.Cut(word, "="); {
			case flag == "-run":
				s.run = regexp.MustCompile(value)
			case flag == "-skip":
				s.skip = regexp.MustCompile(value)
			case strings.HasPrefix(word, "./"):
				s.packages = append(s.packages, word)
			}
		}
		if s.run == nil {
			t.Fatalf("%s: this step needs -run: %s", planFile, line)
		}
		steps = append(steps, s)
	}
	return steps
}

// faultTests returns the tests of faults by package. Packages are named as in a plan.
func faultTests(t *testing.T, repository fs.FS) map[string][]string {
	t.Helper()
	tests := map[string][]string{}
	err := fs.WalkDir(repository, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(repository, file)
		for _, m := range faultTest.FindAllSubmatch(text, -1) {
			pkg := "./" + path.Dir(file)
			tests[pkg] = append(tests[pkg], string(m[1]))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return tests
}
