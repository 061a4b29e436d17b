// Command bench measures how fast changes travel from Postgres into the journal and into the sinks, and which resources
// of the machine they use. Every rate is also given as a ratio to a limit of the same run: a reader that only receives,
// or raw writes of the same documents to the sink.
//
// The command starts its own services. Each measurement runs in its own process, so that CPU time and memory can be
// attributed: the daemon as users run it, or this binary again (see worker.go). README.md describes the method.
//
// A workload is one file and one entry in workloads.go.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/internal/output"
)

// options are the flags.
type options struct {
	usedColumns     bool
	changes         int
	rows            int
	loadRows        int
	orders          int
	transactionRows int
	views           int
	users           int
	failovers       int
	nodeCPU         float64
	traffic         time.Duration
	runs            int
	only            []string // names of workloads; empty: all but onRequest
	dir             string
	heap            string
	daemon          string // a file; "": it is built
	profiles        string // a folder; "": none
	plots           string // a folder; "": none
	json            bool
	verbose         bool
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := realMain(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code) //nolint:forbidigo // the only place that exits
}

// realMain runs the command and returns its exit code: 0 for success, 1 for a failure, 2 for wrong flags.
func realMain(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if len(args) == 2 && args[0] == workerFlag {
		return exitCode(work(ctx, args[1], os.Stdin, stdout), stderr)
	}
	o, err := parseOptions(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		fmt.Fprintln(stderr, "bench:", err)
		return 2
	}
	return exitCode(run(ctx, o, stdout, stderr), stderr)
}

func exitCode(err error, stderr io.Writer) int {
	if err == nil {
		return 0
	}
	fmt.Fprintln(stderr, "bench:", err)
	return 1
}

// run runs the workloads and prints the result.
func run(ctx context.Context, o options, stdout, stderr io.Writer) error {
	result, err := measure(ctx, o, stderr)
	if err != nil {
		return err
	}
	if o.plots != "" {
		if err := result.plot(o.plots); err != nil {
			return err
		}
	}
	if o.json {
		return output.JSON(stdout, result)
	}
	return result.print(stdout)
}

// parseOptions reads the flags. The error lists all wrong values.
func parseOptions(args []string, stderr io.Writer) (options, error) {
	var o options
	var only string
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.IntVar(&o.changes, "changes", 200_000, "changes in the backlog, in transactions of ten")
	f.IntVar(&o.rows, "rows", 100_000, "rows of the table before the backlog; more than a twentieth of -changes")
	f.IntVar(&o.loadRows, "load-rows", 500_000, "rows of the tables that are loaded, and that search-postgres and text search")
	f.IntVar(&o.orders, "orders", 100_000, "joined documents: orders with customer, items and products")
	f.IntVar(&o.transactionRows, "transaction-rows", 500_000, "rows of the transaction of the workload of that name")
	f.IntVar(&o.views, "views", 200, "views of the workload many-views, on half as many tables more")
	f.IntVar(&o.users, "users", 10_000, "end users of the workloads access and live, each with a JWT and 20 documents")
	f.IntVar(&o.failovers, "failovers", 30, "how often the workloads failover and failover-jetstream cause each fault")
	f.Float64Var(&o.nodeCPU, "node-cpu", 0.25, "share of a processor that each node of the workload nodes gets")
	f.DurationVar(&o.traffic, "traffic", 10*time.Second, "how long each stretch of traffic at a steady rate lasts")
	f.IntVar(&o.runs, "runs", 1, "runs, of which medians are printed; 3 for figures that are to be published")
	f.StringVar(&only, "only", "", "workloads to run, separated by commas: "+strings.Join(allNames(), ", ")+
		"; default all but "+strings.Join(namesOf(onRequest), ", "))
	f.StringVar(&o.dir, "dir", "", "folder for services and data, on the disk to measure; default the system's temporary folder")
	f.StringVar(&o.heap, "heap", "1g", "heap of Elasticsearch")
	f.StringVar(&o.daemon, "daemon", "", "binary of the daemon to measure, such as one of another version; default: it is built")
	f.StringVar(&o.profiles, "profiles", "", "folder for CPU profiles of all that is measured; they cost a few percent")
	f.StringVar(&o.plots, "plots", "", "folder for plots (SVG) of what changes cost as views, tables, documents and fan-out grow")
	f.BoolVar(&o.usedColumns, "used-columns", false, "give the daemon source.columns: used")
	f.BoolVar(&o.json, "json", false, "print JSON")
	f.BoolVar(&o.verbose, "v", false, "show what the daemons log")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	if only != "" {
		o.only = strings.Split(only, ",")
	}
	return o, o.validate(f.Args())
}

// transactions returns how many transactions a phase of traffic has at a rate per second.
func (o options) transactions(rate int) int { return int(o.traffic.Seconds() * float64(rate)) }

func (o options) validate(rest []string) error {
	var errs []error
	require := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	require(len(rest) == 0, "unexpected arguments: %s", strings.Join(rest, " "))
	require(o.changes >= backlogCycle && o.changes%backlogCycle == 0, "-changes %d: want a multiple of %d", o.changes, backlogCycle)
	require(o.rows >= 2+o.changes/backlogCycle, "-rows %d: the backlog deletes %d rows, and updates others", o.rows, o.changes/backlogCycle)
	require(o.loadRows >= 1, "-load-rows %d: want at least 1", o.loadRows)
	require(o.orders >= 100, "-orders %d: want at least 100", o.orders)
	require(o.transactionRows >= 1, "-transaction-rows %d: want at least 1", o.transactionRows)
	require(o.views >= 2, "-views %d: want at least 2", o.views)
	require(o.users >= stalledEvery, "-users %d: want at least %d", o.users, stalledEvery)
	require(o.failovers >= 1, "-failovers %d: want at least 1", o.failovers)
	require(o.nodeCPU >= 0.01 && o.nodeCPU <= 1, "-node-cpu %v: want 0.01 to 1", o.nodeCPU)
	require(o.traffic >= 10*time.Millisecond, "-traffic %s: want at least 10ms", o.traffic)
	require(o.runs >= 1, "-runs %d: want at least 1", o.runs)
	for _, name := range o.only {
		require(slices.Contains(allNames(), name), "-only: there is no workload %q; there are %s", name, strings.Join(allNames(), ", "))
	}
	return errors.Join(errs...)
}
