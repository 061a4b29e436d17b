package devstack

import (
	"fmt"
	"os"
	"testing"

	"github.com/redis/go-redis/v9/logging"
	"go.uber.org/goleak"
)

// childEnv makes the test binary run as a child process of a test instead of running tests.
const childEnv = "DEVSTACK_TEST_CHILD"

func TestMain(m *testing.M) {
	logging.Disable() // tests that stop Redis would print much
	if part := os.Getenv(childEnv); part != "" {
		if err := children[part](); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	goleak.VerifyTestMain(m)
}
