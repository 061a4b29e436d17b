package faults

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// Sabotage is a test that must fail without a safeguard.
type Sabotage struct {
	Off    sabotage.Safeguard
	Folder string // of the test's package; "" is the current one
	Test   string
	Sign   string // text in the output of the failure; "" accepts any failure of the test
}

// WantFailures runs each test without its safeguard. It compiles the tests again, so it belongs to a subject.
func WantFailures(t *testing.T, all ...Sabotage) {
	t.Helper()
	binaries := map[string]string{} // by folder
	for _, s := range all {
		if binaries[s.Folder] == "" {
			binaries[s.Folder] = compileTests(t, s.Folder)
		}
		t.Run(string(s.Off), func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), binaries[s.Folder], "-test.failfast", "-test.timeout=10m", "-test.run", "^"+s.Test+"$")
			cmd.Dir, cmd.Env = s.Folder, append(os.Environ(), sabotage.Variable+"="+string(s.Off))
			out, err := cmd.CombinedOutput()
			if err == nil || !bytes.Contains(out, []byte("--- FAIL: "+s.Test)) || !bytes.Contains(out, []byte(s.Sign)) {
				t.Errorf("test %q does not fail with %q: %v\n%s", s.Test, s.Sign, err, out)
			}
		})
	}
}

// compileTests returns a test binary of the package in a folder, in which safeguards can be turned off.
func compileTests(t *testing.T, folder string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "sabotaged.test")
	cmd := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags=faultpoint,sabotage", "-ldflags=-w", "-o", binary)
	cmd.Dir = folder
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return binary
}
