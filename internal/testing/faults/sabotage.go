package faults

import (
	"bytes"
	"os"
	"os/exec"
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
	for _, s := range all {
		t.Run(string(s.Off), func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), "go", "test", "-tags=faultpoint,sabotage", "-count=1", "-failfast", "-run", "^"+s.Test+"$")
			cmd.Dir, cmd.Env = s.Folder, append(os.Environ(), sabotage.Variable+"="+string(s.Off))
			out, err := cmd.CombinedOutput()
			if err == nil || !bytes.Contains(out, []byte("--- FAIL: "+s.Test)) || !bytes.Contains(out, []byte(s.Sign)) {
				t.Errorf("test %q does not fail with %q: %v\n%s", s.Test, s.Sign, err, out)
			}
		})
	}
}
