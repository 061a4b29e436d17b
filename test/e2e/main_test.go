package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	_ "github.com/lanternist/lanternist/test/devstack/imitation" // where there is no redis-server
	"github.com/lanternist/lanternist/test/gobuild"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestMain(m *testing.M) {
	if err := moreAtOnce(); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	code := m.Run()
	client.CloseIdleConnections()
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

// buildBinary builds a daemon that differs from that of the harness, and returns its path.
func buildBinary(t *testing.T, flags ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "lanternist")
	args := slices.Concat([]string{"-buildvcs=false", "-trimpath", "-ldflags=-w"}, buildFlags, flags)
	build := gobuild.Command(t.Context(), "github.com/lanternist/lanternist/cmd/lanternist", file, args...)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the binary: %v\n%s", err, out)
	}
	return file
}

// randomSource returns the test's random numbers. Their seed is printed, and can be set to repeat a run.
func randomSource(t *testing.T) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(testplan.Seed(t), 0))
}

// runRounds starts rounds until length has passed, and at least one. The name of a round is its seed, so
// LANTERNIST_SEED makes it the first one. It returns the number of rounds, and the sum of their results.
func runRounds(t *testing.T, length string, round func(t *testing.T, seed uint64) int) (rounds, sum int) {
	t.Helper()
	const failedMax = 10
	duration, err := time.ParseDuration(length)
	check(t, err)
	harness.Binary(t) // the build does not count toward the time
	seed, failed := testplan.Seed(t), 0
	for end := time.Now().Add(duration); rounds == 0 || time.Now().Before(end) && failed < failedMax; rounds++ {
		if !t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { sum += round(t, seed) }) {
			failed++
		}
		seed++
	}
	return rounds, sum
}

// tail returns the last lines of a text.
func tail(text string, lines int) string {
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
