// Command testrun runs the core or subjects of the tests, and reports which tests ran. Package testplan explains both.
//
//	go run ./test/tools/testrun [flags] [core | SUBJECT | SUBJECT/PART | ./PACKAGE]...
//
// A name may be a pattern: 'faults/large*' selects several parts, and '*' selects the core and all subjects. The default
// is the core. Packages limit the run to their tests. With -run, it runs the matching tests whatever their subjects are.
//
// Each part is one `go test -json`, so its packages share their servers (package devstack). The command prints one
// line for each package and the messages of each failed test. It ends with the times of the packages, the slowest tests,
// the reasons of skipped tests and the totals. It never repeats a failed test.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := realMain(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code) //nolint:forbidigo // this is main
}

// options are the arguments of the command.
type options struct {
	record, run, cover string
	timeout            time.Duration
	strict             bool
	names              []string
}

// realMain returns the exit code: 0 if the run passed, 1 if it failed, and 2 if it could not begin.
func realMain(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var o options
	flags := flag.NewFlagSet("testrun", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.BoolVar(&o.strict, "strict", false, "use no cached result, and fail if a selected test is skipped")
	flags.StringVar(&o.run, "run", "", "run the tests that match this `regexp`, as with go test")
	flags.StringVar(&o.record, "record", "build/test.json", "store the output of go test -json in this `file`")
	flags.StringVar(&o.cover, "cover", "", "store the coverage of each part below this `folder`")
	flags.DurationVar(&o.timeout, "timeout", 30*time.Minute, "the time limit of each package")
	if flags.Parse(args) != nil {
		return 2
	}
	o.names = flags.Args()
	passed, err := runTests(ctx, o, stdout)
	switch {
	case err != nil:
		fmt.Fprintln(stderr, "testrun:", err)
		return 2
	case !passed:
		return 1
	}
	return 0
}

func runTests(ctx context.Context, o options, out io.Writer) (passed bool, err error) {
	start := time.Now()
	p, err := readPlan(ctx)
	if err != nil {
		return false, err
	}
	steps, err := p.steps(o.names, o.run)
	if err != nil {
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(o.record), 0o755); err != nil {
		return false, err
	}
	record, err := os.Create(o.record)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, record.Close()) }()

	r := &runner{options: o, out: out, raw: record}
	r.runSteps(ctx, steps)
	return r.results.summarize(out, o, time.Since(start)), nil
}
