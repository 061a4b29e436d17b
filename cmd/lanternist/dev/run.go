package dev

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
)

const (
	pollInterval    = 50 * time.Millisecond  // of files, folders and the daemon's status
	catalogInterval = 500 * time.Millisecond // of the source's tables
	retryInterval   = time.Second            // after a failed start, unless a file is saved
)

// Options has the settings that are not in the configuration.
type Options struct {
	File      string // of the configuration
	Version   string // of the program
	Relays    bool   // relays run
	Processes bool   // processes run
	Output    io.Writer
	// Logger returns the daemon's log. Default: only warnings are printed, in a short form.
	Logger func(config.Log) *slog.Logger
}

// Run runs a daemon on the configured port until ctx ends or the terminal is closed. It prints problems, and waits
// until they are corrected.
func Run(ctx context.Context, o Options) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	defer stop()
	return newRun(o).run(ctx)
}

// run has what lasts from one session to the next.
type run struct {
	options Options
	name    string
	out     *printer
	files   fileWatch
	front   front

	commandEnv chan []string // gets the variables of the command when the views are first ready; nil without a command
	wasReady   bool          // a session has become ready
	unremoved  error         // why the last session's objects are still on a server, or nil
}

func newRun(o Options) *run {
	return &run{options: o, name: newName(), out: &printer{to: o.Output}, files: fileWatch{file: o.File}}
}

// commandWaits reports whether a command waits for the first start, so that problems end the run.
func (r *run) commandWaits() bool { return r.commandEnv != nil && !r.wasReady }

// run runs sessions until ctx ends.
func (r *run) run(ctx context.Context) (err error) {
	brokenPipe := make(chan os.Signal, 1) // the reader of the output may end first
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)
	if cancel, err := cleanAfterKill(ctx, r.options.File); err != nil {
		r.out.problem("After a kill, only the next run will remove the publication", err)
	} else {
		defer cancel() //nolint:errcheck // it fails only if the shell has ended already
	}
	defer func() {
		if err = errors.Join(err, r.front.close()); r.unremoved != nil {
			err = errors.Join(err, fmt.Errorf("%w\nthe next run removes what is left, and so does: lanternist dev --clean", r.unremoved))
		}
	}()
	for ctx.Err() == nil {
		s := &session{run: r}
		switch err := s.open(ctx); {
		case ctx.Err() != nil:
		case errors.Is(err, errPaused):
			r.out.print("Paused.")
			await(ctx, func() bool { return !errors.Is(s.folders.checkPause(), errPaused) })
		case errors.As(err, new(outdatedError)):
			r.out.print("Starting over: " + err.Error() + ".")
		case r.commandWaits():
			return diag.BadInput(err)
		case errors.Is(err, cdc.ErrSlotMissing): // its advice is for a permanent slot
			r.out.print("Starting over: the replication connection was lost.")
		case s.ready:
			r.out.problem("Starting over", err)
		default:
			r.front.failures.Add(1)
			r.out.problem("Waiting until this is corrected", err)
			r.awaitRetry(ctx)
		}
	}
	return nil
}

// awaitRetry waits after a failed start. If a file is saved, the next problem is printed even if it is the same.
func (r *run) awaitRetry(ctx context.Context) {
	due := time.Now().Add(retryInterval)
	await(ctx, func() bool {
		if r.files.changed() {
			r.out.forget()
			return true
		}
		return time.Now().After(due)
	})
}

// await polls a condition until it is met or ctx ends.
func await(ctx context.Context, met func() bool) {
	for !met() {
		if backoff.Sleep(ctx, pollInterval) != nil {
			return
		}
	}
}

// listen opens the port, unless the front has it already.
func (r *run) listen(ctx context.Context, user *config.Config) error {
	wanted := address{user.HTTP.Listen, user.Path(user.HTTP.TLSCert), user.Path(user.HTTP.TLSKey)}
	if r.commandEnv != nil {
		wanted = address{listen: anyPort}
	}
	if wanted == r.front.address {
		return nil
	}
	log := slog.New(warningHandler{out: r.out})
	err := r.front.listen(ctx, wanted, log)
	if errors.Is(err, syscall.EADDRINUSE) {
		r.out.print(wanted.listen + " is in use, so this run takes a free port.")
		err = r.front.listen(ctx, address{anyPort, wanted.certFile, wanted.keyFile}, log)
	}
	if err == nil {
		r.front.address = wanted
	}
	return err
}
