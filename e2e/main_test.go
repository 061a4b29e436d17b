package e2e

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/internal/base/gobuild"
	_ "github.com/lanternist/lanternist/internal/testing/devstack/imitation" // where there is no redis-server
)

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "lanternist-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	binaryDir = dir
	if err := moreAtOnce(); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	code := m.Run()
	client.CloseIdleConnections()
	if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		code = max(code, 1)
	}
	if code == 0 {
		if err := goleak.Find(
			// The embedded nats-server keeps these for the life of a process.
			goleak.IgnoreAnyFunction("github.com/nats-io/nats-server/v2/server.(*Server).startGoRoutine"),
			goleak.IgnoreAnyFunction("github.com/nats-io/nats-server/v2/server.init.0.func1"),
		); err != nil {
			fmt.Fprintln(os.Stderr, "e2e:", err)
			code = 1
		}
	}
	os.Exit(code)
}

// atOnce is the smallest number of parallel tests. They mostly wait for services, so the default of one per core would
// leave a machine with few cores idle.
const atOnce = 3

// moreAtOnce raises the default of -parallel. It does not change a value that was given.
func moreAtOnce() error {
	flag.Parse()
	asked := false
	flag.Visit(func(f *flag.Flag) { asked = asked || f.Name == "test.parallel" })
	if asked || runtime.GOMAXPROCS(0) >= atOnce {
		return nil
	}
	return flag.Set("test.parallel", strconv.Itoa(atOnce))
}

var binaryDir string // of this run; removed at its end

// binaryPath returns the path of the daemon's binary. It has fault points and safeguards that can be turned off, which
// do nothing unless its environment names them. The first call builds it, unless LANTERNIST_E2E_BINARY names it.
var binaryPath = sync.OnceValues(func() (string, error) {
	if file := os.Getenv("LANTERNIST_E2E_BINARY"); file != "" {
		return file, nil
	}
	return buildBinary(binaryDir, "-tags=faultpoint,sabotage")
})

// buildBinary builds the daemon in a folder and returns its path.
func buildBinary(dir string, flags ...string) (string, error) {
	file := filepath.Join(dir, "lanternist")
	args := slices.Concat([]string{"-buildvcs=false"}, buildFlags, flags) // answers contain the version
	build := gobuild.Command(context.Background(), "github.com/lanternist/lanternist/cmd/lanternist", file, args...)
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the binary: %w\n%s", err, out)
	}
	return file, nil
}

// randomSource returns the test's random numbers. Their seed is printed, and can be set to repeat a run.
func randomSource(t *testing.T) *rand.Rand {
	t.Helper()
	seed := uint64(time.Now().UnixNano())
	if text := os.Getenv("LANTERNIST_E2E_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("LANTERNIST_E2E_SEED: %v", err)
		}
	}
	t.Logf("seed %d (LANTERNIST_E2E_SEED)", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

// tail returns the last lines of a text.
func tail(text string, lines int) string {
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
