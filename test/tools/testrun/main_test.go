package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// module makes a module the current folder. files has the subjects, and for each package the functions of its tests.
func module(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module example.com/m\n\ngo 1.27\n")
	write(subjectsFile, "")
	for name, text := range files {
		if name != subjectsFile {
			text = "package " + name + "\nimport (\"fmt\"; \"os\"; \"testing\")\nvar _, _ = fmt.Print, os.Exit\n" + text
			name += "/a_test.go"
		}
		write(name, text)
	}
}

// expect runs the command, and checks its exit code and that its output has the texts in this order.
func expect(t *testing.T, args string, code int, texts ...string) string {
	t.Helper()
	var out strings.Builder
	if got := realMain(t.Context(), strings.Fields(args), &out, &out); got != code {
		t.Errorf("%s: exit code %d, want %d\n%s", args, got, code, out.String())
	}
	inOrder(t, out.String(), texts...)
	return out.String()
}

func inOrder(t *testing.T, output string, texts ...string) {
	t.Helper()
	rest := output
	for _, text := range texts {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("%q is missing or out of order in:\n%s", text, output)
		}
	}
}

func TestRunWithSkips(t *testing.T) {
	marks, err := os.ReadFile("../../testplan/testplan.go")
	if err != nil {
		t.Fatal(err)
	}
	module(t, map[string]string{
		subjectsFile: "large/rows 2m",
		"a": `var testplan = struct{ Subject func(*testing.T, string) }{Subject}
			func TestSmall(t *testing.T) { t.Log("seed 1"); t.Run("x", func(*testing.T) {}) }
			func TestLarge(t *testing.T) { testplan.Subject(t, "large/rows") }`,
		"b": `func TestTool(t *testing.T) { t.Skip("no tool") }`,
	})
	if err := os.WriteFile("a/a.go", []byte(strings.Replace(string(marks), "package testplan", "package a", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, "", 0, "== core", "ok  \texample.com/m/a\t", "2 passed, 0 failed, 1 skipped", "Slowest:", "a.TestSmall\n",
		"Skipped:", "1  no tool\n        b.TestTool", "1  not in the core; run: make test SUBJECT=large/rows\n\n",
		"2 passed, 0 failed, 2 skipped", "build/test.json", "PASS")
	record, err := os.ReadFile("build/test.json")
	if err != nil || !strings.Contains(string(record), "seed 1") {
		t.Fatalf("record: %v\n%s", err, record)
	}
	for line := range strings.Lines(string(record)) {
		if !json.Valid([]byte(line)) {
			t.Errorf("the record has the line %q", line)
		}
	}
	expect(t, "./a", 0, "example.com/m/a\t(cached)")
	expect(t, "-strict", 1, "Failed:\n  b.TestTool was skipped, and no other run has it: no tool\n\n", "FAIL")
	expect(t, "-strict large", 0, "== large/rows", "a.TestLarge", "1 passed, 0 failed, 0 skipped")
	expect(t, "-strict -run Small|Large ./a", 0, "3 passed, 0 failed, 0 skipped")
	expect(t, "-run Misspelt ./b", 1, "no test ran")
}

func TestRunWithEveryKindOfFailure(t *testing.T) {
	module(t, map[string]string{
		"asserts": `func TestNoisy(t *testing.T) { t.Run("sub", func(t *testing.T) {
			for i := range 500 { fmt.Fprintf(t.Output(), "time=now level=ERROR msg=parked n=%d\n", i) }
			t.Error("got 1, want 2") }) }`,
		"exits":  `func TestExit(t *testing.T) { os.Exit(3) }`,
		"leaks":  `func TestMain(m *testing.M) { m.Run(); fmt.Println("a goroutine is left"); os.Exit(1) }; func TestFine(*testing.T) {}`,
		"panics": `func TestPanic(t *testing.T) { panic("boom") }`,
		"hangs":  `func TestWaits(t *testing.T) { t.Parallel() }; func TestHang(t *testing.T) { select {} }`,
		"passes": `func TestFine(*testing.T) {}`,
	})
	out := expect(t, "-timeout 3s", 1,
		"--- FAIL: TestNoisy/sub (", ": got 1, want 2\n", "[490 earlier lines of the log", "n=499\n", "FAIL\texample.com/m/asserts\t",
		"Failed:", "asserts.TestNoisy/sub: a_test.go:6: got 1, want 2\n", "2 passed, 5 failed, 0 skipped", "FAIL\n")
	inOrder(t, out, "--- FAIL: TestExit (never ended)", "FAIL\texample.com/m/exits\t")
	inOrder(t, out, "a goroutine is left\nFAIL\texample.com/m/leaks\t",
		"Failed:", "example.com/m/leaks failed outside of its tests: a goroutine is left")
	inOrder(t, out, "--- FAIL: TestPanic (", "panic: boom", "FAIL\texample.com/m/panics\t")
	inOrder(t, out, "--- FAIL: TestHang (never ended)", "panic: test timed out after 3s", "FAIL\texample.com/m/hangs\t",
		"Failed:", "example.com/m/hangs: 1 parallel tests never got their turn")
	inOrder(t, out, "ok  \texample.com/m/passes")

	t.Setenv("GOFLAGS", "-count=often")
	expect(t, "./passes", 1, "go test ended without a result for 1 packages")
}

func TestRunThatDoesNotCompile(t *testing.T) {
	module(t, map[string]string{"a": `func TestA(t *testing.T) { missing() }`})
	expect(t, "", 1, "the build failed, so no test ran", "undefined: missing", "FAIL\n")
}

func TestRunThatCannotBegin(t *testing.T) {
	module(t, map[string]string{"a": `func TestA(*testing.T) {}`})
	expect(t, "-unknown", 2, "Usage")
	expect(t, "two", 2, "two is not the core, a subject or part of .ci/subjects, or a ./PACKAGE")
	expect(t, "./b", 2, "./b is not")
	expect(t, "-run A core", 2, "name either subjects or tests")
	t.Chdir("a")
	expect(t, "", 2, "no such file")
}
