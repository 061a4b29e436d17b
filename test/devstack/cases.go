package devstack

import (
	"fmt"
	"os"
	"testing"
)

// Cases logs how many cases a suite has run. go test does not show the log of tests that pass. So if the variable
// LANTERNIST_CASES names a file, the line is also added there.
func Cases(t testing.TB, n int, what string) {
	t.Helper()
	t.Logf("%d cases: %s", n, what)
	name := os.Getenv("LANTERNIST_CASES")
	if name == "" {
		return
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := fmt.Fprintf(f, "%d cases: %s\n", n, what); err != nil {
		t.Fatal(err)
	}
}
