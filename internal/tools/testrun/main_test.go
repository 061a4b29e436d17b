package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// module makes a module the current folder. files has the plan, and for each package the functions of its tests.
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
	write("go.mod", "module example.com/m\n\ngo 1.26\n")
	for name, text := range files {
		if name != "plan" {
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
	module(t, map[string]string{
		"plan": "stage first\nlane one\ntest SIZE=small ./a\nstage second\nlane two\ntest others\n" +
			"heavy ./a TestLarge 'SIZE=large' 'make large'\n",
		"a": `func TestSmall(t *testing.T) { if os.Getenv("SIZE") != "small" { t.Fail() }; t.Run("x", func(*testing.T) {}) }
			func TestLarge(t *testing.T) { t.Log("seed 1"); t.Skip("set SIZE=large") }`,
		"b": `func TestTool(t *testing.T) { t.Skip("no tool") }`,
	})
	expect(t, "plan", 0, "== compile", "== stage first", "ok  \texample.com/m/a\t", "2 passed, 0 failed, 1 skipped",
		"== stage second", "ok  \texample.com/m/b\t", "Slowest:", "a.TestSmall\n",
		"Skipped:", "1  heavy; run with: make large\n        a.TestLarge", "1  no tool\n        b.TestTool",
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
	expect(t, "-strict plan", 1, "b.TestTool was skipped, and the plan does not list it as heavy: no tool", "FAIL")
	expect(t, "-strict -run Small plan one", 0, "2 passed, 0 failed, 0 skipped")
	expect(t, "-run Misspelt plan ./b", 1, "no test ran")
}

func TestRunWithEveryKindOfFailure(t *testing.T) {
	module(t, map[string]string{
		"plan": "stage all\nlane one\ntest others\ntest -timeout=2s ./hangs\nlane two\ntest -run=Misspelt ./passes\n" +
			"test -timeout=soon ./passes\ntest ./passes\n",
		"asserts": `func TestNoisy(t *testing.T) { t.Run("sub", func(t *testing.T) {
			for i := range 500 { fmt.Fprintf(t.Output(), "time=now level=ERROR msg=parked n=%d\n", i) }
			t.Error("got 1, want 2") }) }`,
		"exits":  `func TestExit(t *testing.T) { os.Exit(3) }`,
		"leaks":  `func TestMain(m *testing.M) { m.Run(); fmt.Println("a goroutine is left"); os.Exit(1) }; func TestFine(*testing.T) {}`,
		"panics": `func TestPanic(t *testing.T) { panic("boom") }`,
		"hangs":  `func TestWaits(t *testing.T) { t.Parallel() }; func TestHang(t *testing.T) { select {} }`,
		"passes": `func TestFine(*testing.T) {}`,
	})
	out := expect(t, "plan", 1,
		"--- FAIL: TestNoisy/sub (", ": got 1, want 2\n", "[490 earlier lines of the log", "n=499\n", "FAIL\texample.com/m/asserts\t",
		"--- FAIL: TestExit (never ended)", "FAIL\texample.com/m/exits\t",
		"a goroutine is left\nFAIL\texample.com/m/leaks\t",
		"--- FAIL: TestPanic (", "panic: boom", "FAIL\texample.com/m/panics\t",
		"--- FAIL: TestHang (never ended)", "panic: test timed out after 2s", "FAIL\texample.com/m/hangs\t",
		"Failed:", "asserts.TestNoisy/sub: a_test.go:6: got 1, want 2\n", "2 passed, 5 failed, 0 skipped", "FAIL\n")
	inOrder(t, out, "ok  \texample.com/m/passes")
	inOrder(t, out, "Failed:", "plan:6: the step ran no test", "go test ended without a result for 1 packages")
	inOrder(t, out, "Failed:", "example.com/m/leaks failed outside of its tests: a goroutine is left",
		"example.com/m/hangs: 1 parallel tests never got their turn")
}

func TestRunThatDoesNotCompile(t *testing.T) {
	module(t, map[string]string{"plan": "stage all\nlane one\ntest others\n", "a": `func TestA(t *testing.T) { missing() }`})
	expect(t, "plan", 1, "undefined: missing", "[build failed]", "the build failed, so no test ran", "FAIL\n")
}

func TestRunThatCannotBegin(t *testing.T) {
	module(t, map[string]string{"plan": "stage all\nlane one\ntest ./a\n", "a": `func TestA(*testing.T) {}`})
	expect(t, "", 2, "usage:")
	expect(t, "missing", 2, "no such file")
	expect(t, "plan two ./b", 2, "the plan has no part two, ./b; name a ./PACKAGE or one of: all, one")
}
