package devstack

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// serviceWithin is the longest time that a test waits for a service, including a first download.
const serviceWithin = 9 * time.Minute

// needServices skips a test that needs real services if go test runs with -short.
func needServices(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	// `make test` sets this to a hash of the installed servers. Reading it adds it to the key of Go's test cache.
	_ = os.Getenv("LANTERNIST_PROGRAMS")
}

// requireService fails the test if starting a service returned an error. With LANTERNIST_REQUIRE_SERVICES=0, a service
// that is not available skips the test instead. So does one that needs a missing micromamba, unless the variable is 1.
func requireService(t testing.TB, service string, err error) {
	t.Helper()
	switch required := os.Getenv("LANTERNIST_REQUIRE_SERVICES"); {
	case err == nil:
	case !errors.Is(err, servers.ErrUnavailable):
		t.Fatalf("no %s: %v", service, err)
	case required == "0", required != "1" && strings.Contains(err.Error(), servers.NeedsMicromamba):
		t.Skipf("no %s: %s", service, strings.ReplaceAll(err.Error(), "\n", "; "))
	default:
		t.Fatalf("no %s: %v\n`make test` installs or names what is missing; LANTERNIST_REQUIRE_SERVICES=0 skips such tests", service, err)
	}
}

// Missing ends a test because a program that it runs is not installed. The test fails, or is skipped with
// LANTERNIST_REQUIRE_SERVICES=0.
func Missing(t testing.TB, program string, err error) {
	t.Helper()
	requireService(t, program, fmt.Errorf("%w: %w", servers.ErrUnavailable, err))
}

// sharedService returns the URL of a service of the shared stack, or the given one.
func sharedService(t testing.TB, req request, variable string) string {
	t.Helper()
	needServices(t)
	if url := os.Getenv(variable); url != "" {
		return strings.TrimRight(url, "/")
	}
	ctx, cancel := context.WithTimeout(context.Background(), serviceWithin)
	defer cancel()
	url, err := sharedURL(ctx, req, report)
	requireService(t, req.Service, err)
	return url
}

// reported has the lines of progress that this process has printed.
var reported sync.Map

// report prints progress at once, unlike a test's log. If several tests wait for the same thing, the line is printed
// once.
func report(line string) {
	if _, again := reported.LoadOrStore(line, true); !again {
		fmt.Fprintln(os.Stderr, "development stack:", line)
	}
}

// reporter passes each line to report.
type reporter struct{}

func (reporter) Write(line []byte) (int, error) {
	report(strings.TrimSuffix(string(line), "\n"))
	return len(line), nil
}

// PrivateStack starts a stack for one test, which may stop and kill its services, and closes it when the
// test ends.
func PrivateStack(t testing.TB, opts servers.Options) *servers.Stack {
	t.Helper()
	needServices(t)
	if opts.Postgres != nil {
		postgres := *opts.Postgres
		postgres.Init, opts.Postgres = copyPrepared, &postgres
	}
	if opts.Progress == nil {
		opts.Progress = reporter{}
	}
	ctx, cancel := context.WithTimeout(context.Background(), serviceWithin)
	defer cancel()
	s, err := servers.Start(ctx, opts)
	requireService(t, "private stack", err)
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("close private stack: %v", err)
		}
	})
	return s
}

// NeedMicromamba ends a test if micromamba is missing. It is for tests whose code starts the program from conda-forge.
func NeedMicromamba(t testing.TB, program string) {
	t.Helper()
	if _, err := exec.LookPath("micromamba"); err != nil {
		Missing(t, program, errors.New(program+" "+servers.NeedsMicromamba))
	}
}
