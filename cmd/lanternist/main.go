// Command lanternist keeps documents in Elasticsearch, Redis and Postgres up to date with a Postgres database.
//
// It is the daemon (run), the commands that operate it (check, status, rebuild, deadletters, journal) and a
// demonstration that starts its own services (demo). lanternist --help | more lists everything.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/alecthomas/kong"

	_ "github.com/lanternist/lanternist/internal/blob/cloud" // for archives in clouds
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/output"
)

// Exit codes. They are documented in README.md and in lanternist --help.
const (
	exitOK          = 0
	exitFailed      = 1   // the command failed
	exitBadInput    = 2   // flags, configuration, views, database or sinks are not as they must be
	exitDifferent   = 3   // documents differ from the source, or what is stored is damaged
	exitInterrupted = 130 // a second signal
)

// commands has the order of the help and of docs/reference/commands.md.
type commands struct {
	Dev     devCmd     `cmd:"" group:"Daily work" help:"Run the configuration with temporary state, and apply files when they are saved. For development and tests."`
	Preview previewCmd `cmd:"" group:"Daily work" help:"Print documents of a view from the files and the source, or why one is missing. It needs only SELECT."`
	Check   checkCmd   `cmd:"" group:"Daily work" help:"List all problems of configuration, database and sinks with their fixes, and what would change."`
	Run     runCmd     `cmd:"" group:"Daily work" help:"Run the daemon."`
	Apply   applyCmd   `cmd:"" group:"Daily work" help:"Apply a changed configuration (tables, views, consumers, processes and access) to the running daemon."`
	Status  statusCmd  `cmd:"" group:"Daily work" help:"Show state, position and lag of each projector."`
	Types   typesCmd   `cmd:"" group:"Daily work" help:"Print the types of documents for the TypeScript or Python client. It reads the files, and the types of columns from the source. With --lang sql, print the SQL view that replaces a materialized view."`

	Demo    demoCmd    `cmd:"" group:"Set up and remove" help:"Run a shop with live traffic on local services. With --once, check all documents and exit."`
	Init    initCmd    `cmd:"" group:"Set up and remove" help:"Read a database's tables and write a first configuration."`
	Config  configCmd  `cmd:"" group:"Set up and remove" help:"Print the configuration with all defaults. Secrets are masked."`
	Editors editorsCmd `cmd:"" group:"Set up and remove" help:"Write the JSON Schemas for editors, and add the comment that names one to configuration, views and processes."`
	Version versionCmd `cmd:"" group:"Set up and remove" help:"Print the version."`
	Remove  removeCmd  `cmd:"" group:"Set up and remove" help:"Remove everything that Lanternist has in the database, in Elasticsearch, in Redis and on disk."`

	Keys   keysCmd   `cmd:"" group:"Control access" help:"Make keys for the programs that call the API."`
	Access accessCmd `cmd:"" group:"Control access" help:"Test the access rules of a view."`

	Rebuild     rebuildCmd     `cmd:"" group:"Rebuild and repair views" help:"Build the documents of a view again, and switch readers to them when they are complete."`
	Verify      verifyCmd      `cmd:"" group:"Rebuild and repair views" help:"Compare a view's documents with the correct ones. With --repair, correct them."`
	Replay      replayCmd      `cmd:"" group:"Rebuild and repair views" help:"Process stored events again with one projector."`
	Deadletters deadlettersCmd `cmd:"" group:"Rebuild and repair views" help:"List, try again or discard documents that a sink refused."`

	Schemas schemasCmd `cmd:"" group:"Follow changes of tables and event types" help:"List table definitions and event types, show their versions, acknowledge changes."`

	Events       eventsCmd       `cmd:"" group:"Read and send events" help:"Print stored events, or events as they happen."`
	ExistingRows existingRowsCmd `cmd:"" group:"Read and send events" help:"Send the rows that tables have now to a relay or a queue."`
	Migrations   migrationsCmd   `cmd:"" group:"Read and send events" help:"Install Lanternist's own SQL in the source: the outbox, the event store, and functions that write to the log. Views need none of it."`

	Processes processesCmd `cmd:"" group:"Operate processes" help:"Show, repair, test and draw long business processes."`

	History historyCmd `cmd:"" group:"Look into the past, and erase it" help:"Show what changed a document: when, by which events, and which fields."`
	Diff    diffCmd    `cmd:"" group:"Look into the past, and erase it" help:"Show the differences of a document between two moments."`
	Erase   eraseCmd   `cmd:"" group:"Look into the past, and erase it" help:"Erase what is stored about a subject, such as a customer."`

	Journal  journalCmd  `cmd:"" group:"Back up, recover and fail over" help:"Print, archive, verify or restore the journal."`
	Mirror   mirrorCmd   `cmd:"" group:"Back up, recover and fail over" help:"Manage copies of the mirror in the archive, which are needed for views as of a moment."`
	Source   sourceCmd   `cmd:"" group:"Back up, recover and fail over" help:"Show what belongs together (source, slot, journal, mirror), and accept gaps."`
	StepDown stepDownCmd `cmd:"" group:"Back up, recover and fail over" help:"Make another node of the cluster the leader, and wait until it answers."`

	Help helpCmd `cmd:"" help:"Show the help of a command."`
}

// app is passed to every command.
type app struct {
	ctx    context.Context // ends at the first SIGINT or SIGTERM
	stdout io.Writer
	stderr io.Writer
	json   bool // the command has --json
}

// newProgress shows progress on stderr, as JSON if the command has --json.
func (a *app) newProgress(what, unit string) *output.Progress {
	return output.NewProgress(a.stderr, what, unit, a.json)
}

// exitError is an error with its own exit code.
type exitError struct {
	code int
	err  error // nil: everything was printed
}

func (e *exitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

// badInput returns an error that ends the program with exitBadInput.
func badInput(err error) error { return diag.BadInput(err) }

func main() {
	os.Exit(realMain(os.Args[1:], os.Stdout, os.Stderr))
}

func realMain(args []string, stdout, stderr io.Writer) int {
	ctx, stop := untilSignal()
	defer stop()
	stdout, stderr = output.NewWriter(stdout), output.NewWriter(stderr)
	a := &app{ctx: ctx, stdout: stdout, stderr: stderr}
	if line := os.Getenv("COMP_LINE"); line != "" { // the user has pressed Tab
		printCompletions(stdout, line, os.Getenv("COMP_POINT"))
		return exitOK
	}
	c, err := parse(args, stdout)
	if errors.Is(err, errHelped) {
		return exitOK
	}
	if mistake, ok := errors.AsType[*kong.ParseError](err); ok {
		at := cmp.Or(mistake.Context.Selected(), mistake.Context.Model.Node)
		fmt.Fprintf(stderr, "lanternist: %v\n\nSee: %s --help\n", err, at.FullPath())
		return exitBadInput
	}
	if err != nil {
		return exitCode(badInput(err), stderr)
	}
	a.json = wantsJSON(c)
	return exitCode(c.Target.Addr().Interface().(runnable).Run(a), stderr)
}

// runnable is implemented by every command.
type runnable interface{ Run(a *app) error }

// exitCode prints an error unless its text was printed already, and returns the exit code.
func exitCode(err error, stderr io.Writer) int {
	if err == nil {
		return exitOK
	}
	code := exitFailed
	if e, ok := errors.AsType[*exitError](err); ok {
		code = e.code
		if e.err == nil {
			return code
		}
	} else if _, ok := errors.AsType[*diag.InputError](err); ok {
		code = exitBadInput
	}
	fmt.Fprintf(stderr, "lanternist: %v\n", err)
	return code
}

// untilSignal returns a context that the first SIGINT or SIGTERM ends. The second ends the process.
func untilSignal() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	done := make(chan struct{})
	go func() {
		select {
		case s := <-signals:
			cancel(stopped{s})
		case <-done:
			return
		}
		select {
		case <-signals:
			os.Exit(exitInterrupted)
		case <-done:
		}
	}()
	return ctx, func() {
		signal.Stop(signals)
		close(done)
		cancel(nil)
	}
}

// stopped is the cause of a context that a signal ended.
type stopped struct{ signal os.Signal }

func (s stopped) Error() string { return "stopped by " + s.signal.String() }
