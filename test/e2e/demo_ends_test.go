package e2e

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// A demo removes the files of a killed one. If it is interrupted before its comparison, it does not report success.
func TestDemoEndsEarly(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	start := func() *harness.Daemon {
		return startDemo(t, "--once", "--for=1h", "--listen", harness.Address(t), "--customers=50", "--products=50", "--orders=50", "--rate=5")
	}
	killed := start()
	file := regexp.MustCompile(`LANTERNIST_CONFIG='(.+)'`).FindStringSubmatch(killed.Log())
	if file == nil {
		t.Fatalf("the demo does not print its configuration:\n%s", killed.Log())
	}
	_, err := os.Stat(file[1])
	check(t, err)
	killed.Kill()

	interrupted := start()
	if _, err := os.Stat(file[1]); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%s was not removed: %v", file[1], err)
	}
	check(t, interrupted.Signal(os.Interrupt))
	if code, err := interrupted.Wait(readyWithin); err != nil || code != 1 || !strings.Contains(interrupted.Log(), "no document was compared") {
		t.Errorf("exit code %d, %v:\n%s", code, err, interrupted.Tail(10))
	}
}
