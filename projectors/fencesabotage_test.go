package projectors

import (
	"bytes"
	"os"
	"os/exec"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// TestSabotageOfFences checks for each fence that a test fails without it. It compiles the tests again.
func TestSabotageOfFences(t *testing.T) {
	if !faults.Heavy() {
		t.Skipf("heavy: set %s=all", faults.VariableSize)
	}
	for _, c := range []struct {
		off                 sabotage.Safeguard
		folder, test, found string
	}{
		{sabotage.FenceFirst, ".", "TestHolderFencesBeforeItReads", "document 2 is"},
		{sabotage.FencePostgres, "./postgres", "TestFences", "write: got <nil>"},
		{sabotage.FenceRedis, "./cache", "TestStoreSuite", "write: got <nil>"},
		{sabotage.FenceSearch, "./search", "TestFences", "write: got <nil>"},
	} {
		t.Run(string(c.off), func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), "go", "test", "-tags", "sabotage", "-count=1", "-failfast", "-run", "^"+c.test+"$", c.folder)
			cmd.Env = append(os.Environ(), sabotage.Variable+"="+string(c.off))
			if out, err := cmd.CombinedOutput(); err == nil || !bytes.Contains(out, []byte(c.found)) {
				t.Errorf("test %s does not fail with %q: %v\n%s", c.test, c.found, err, out)
			}
		})
	}
}
