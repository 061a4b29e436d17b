package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lanternist/lanternist/internal/diag"
)

// The variables by which a command finds its run.
const (
	urlVariable  = "LANTERNIST_URL"
	nameVariable = "LANTERNIST_SCHEMA"
)

// Surrounding returns the run whose command has started this process, if there is one.
func Surrounding() (name, url string, ok bool) {
	name, url = os.Getenv(nameVariable), os.Getenv(urlVariable)
	return name, url, IsName(name) && url != ""
}

// RunCommand runs a command beside a daemon on a free port, and returns the command's exit code. A problem before the
// views are ready is bad input. Once the command runs, it gets the signals, and ctx has no effect.
func RunCommand(ctx context.Context, o Options, words []string) (code int, err error) {
	if err := checkCommand(words); err != nil {
		return 0, err
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	r, ended := newRun(o), make(chan error, 1)
	r.commandEnv = make(chan []string, 1)
	go func() { ended <- r.run(running) }()
	select {
	case err := <-ended:
		return 0, err
	case <-ctx.Done():
		err = context.Cause(ctx)
	case env := <-r.commandEnv:
		code, err = execute(ctx, words, env)
	}
	stop()
	return code, errors.Join(err, <-ended)
}

func checkCommand(words []string) error {
	if _, err := exec.LookPath(words[0]); err != nil {
		return diag.BadInput(fmt.Errorf("the command %q cannot be run: %w", words[0], errors.Unwrap(err)))
	}
	return nil
}

// execute runs a command with more variables, and passes the signals of this process to it. It returns the exit code
// as a shell does.
func execute(ctx context.Context, words, env []string) (int, error) {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), words[0], words[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.Env = os.Stdin, os.Stdout, os.Stderr, append(os.Environ(), env...)
	signals := make(chan os.Signal, 4)
	signal.Reset(os.Interrupt, syscall.SIGTERM) // the program would exit at the second one
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return 0, diag.BadInput(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case s := <-signals:
			if !isFromKeyboard(s) {
				_ = cmd.Process.Signal(s) // it fails if the command has just ended
			}
		case err := <-ended:
			exit, ok := errors.AsType[*exec.ExitError](err)
			if !ok {
				return 0, err
			}
			if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
				return 128 + int(status.Signal()), nil
			}
			return exit.ExitCode(), nil
		}
	}
}

// isFromKeyboard reports whether a terminal may have sent the signal. The command then has it already, and many
// programs skip their cleanup after a second one.
func isFromKeyboard(s os.Signal) bool {
	if s != os.Interrupt && s != syscall.SIGQUIT {
		return false
	}
	terminal, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	defer terminal.Close()
	foreground, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground == syscall.Getpgrp()
}
