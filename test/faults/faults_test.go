package faults

import (
	"os"
	"path/filepath"
	"testing"
)

// If two tests caused the same fault, one result would replace the other.
func TestResultOfAnotherTestIsNoticed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redis-killed.json")
	r := Result{Package: "e2e", Test: "TestFaultRedis"}
	if other := r.other(path); other != "" {
		t.Errorf("there is no result, and it is that of %s", other)
	}
	if err := os.WriteFile(path, []byte(`{"Package": "e2e", "Test": "TestFaultRedis"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if other := r.other(path); other != "" {
		t.Errorf("a test's own result is that of %s", other)
	}
	r.Test = "TestFaultKilledRedis"
	if other := r.other(path); other != "e2e TestFaultRedis" {
		t.Errorf("the result of another test is that of %q", other)
	}
}
