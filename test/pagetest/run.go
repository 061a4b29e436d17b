package pagetest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/harness"
)

// Options configure Run.
type Options struct {
	// Binary is the absolute path of the program that pages call as lanternist. Required.
	Binary string
	// Update writes the real output into the page where it differs. The pages that run before it are only checked.
	Update bool
	// Patience is how long an output is awaited in retry and background blocks. Default: 1m, with Update 15s.
	Patience time.Duration
	// Warnings makes it an error if the files that a page leaves get a warning from check which it does not show.
	Warnings bool
	// Then has pages that follow in the same directory and database, without their own earlier pages. After each page,
	// its daemon is stopped and the command Between runs.
	Then    []string
	Between string
}

// commandTimeout is how long one command may take.
const commandTimeout = 3 * time.Minute

// run is one execution of a page.
type run struct {
	*machine
	shell     *shell
	terminals map[string]*terminal
	patience  time.Duration

	page    *Page // the one that is running
	update  bool  // for this page
	changes []change
}

// Run runs an example page and returns where it differs from what happened. It ends the test if the servers cannot
// be started. Its servers and files are removed when the test ends.
func Run(t testing.TB, path string, opts Options) (err error) {
	t.Helper()
	pages, err := withEarlier(path, nil)
	if err != nil {
		return err
	}
	var services []string
	for _, p := range pages {
		services = append(services, p.Services...)
	}
	r := &run{machine: newMachine(t, opts.Binary, services), terminals: map[string]*terminal{}}
	if r.shell, err = startShell(r.dir, t.TempDir(), r.env); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	for i, p := range pages {
		r.page, r.update = p, opts.Update && i == len(pages)-1
		r.patience = cmp.Or(opts.Patience, time.Minute)
		if r.update {
			r.patience = cmp.Or(opts.Patience, 15*time.Second)
		}
		if err := r.runPage(); err != nil {
			return fmt.Errorf("%w%s", err, r.tails())
		}
	}
	for _, next := range opts.Then {
		if err := r.continueWith(next, opts.Between); err != nil {
			return fmt.Errorf("%w%s", err, r.tails())
		}
	}
	if opts.Warnings {
		return r.checkWarnings()
	}
	return nil
}

// continueWith stops the commands in the background, and runs a command and then a page.
func (r *run) continueWith(path, between string) (err error) {
	for _, t := range r.terminals {
		if !t.ended() {
			err = errors.Join(err, t.interrupt(), t.wait(r.patience))
		}
	}
	if text, status, failure := r.shell.run(between, commandTimeout); err != nil || failure != nil || status != 0 {
		return errors.Join(err, failure, fmt.Errorf("after %s: exit status %d%s", r.page.Path, status, section("output", r.shown(text), -1)))
	}
	if r.page, err = Read(path); err != nil {
		return err
	}
	return r.runPage()
}

// withEarlier returns a page after those that must run before it. later has the pages that led to it.
func withEarlier(path string, later []string) ([]*Page, error) {
	if slices.Contains(later, path) {
		return nil, fmt.Errorf("%s: the page runs after itself", path)
	}
	p, err := Read(path)
	switch {
	case err != nil:
		return nil, err
	case !p.Example:
		return nil, fmt.Errorf("%s:1: the page does not begin with <!-- example -->", path)
	case p.After == "":
		return []*Page{p}, nil
	}
	pages, err := withEarlier(filepath.Join(filepath.Dir(path), p.After), append(later, path))
	return append(pages, p), err
}

// runPage runs the blocks until one fails. An update stores the outputs up to there.
func (r *run) runPage() (err error) {
	if r.page.Folder != "" {
		if err := r.copyFiles(os.DirFS(filepath.Join(filepath.Dir(r.page.Path), r.page.Folder))); err != nil {
			return fmt.Errorf("%s:1: copy %s: %w", r.page.Path, r.page.Folder, err)
		}
	}
	for _, b := range r.page.Blocks {
		if err = r.runBlock(b); err != nil {
			break
		}
	}
	return errors.Join(err, r.page.store(r.changes))
}

func (r *run) runBlock(b Block) error {
	if b.Title != "" {
		dir, _, err := r.shell.run("pwd", commandTimeout)
		if err == nil {
			err = r.write(strings.TrimSuffix(dir, "\n"), b)
		}
		if err != nil {
			return fmt.Errorf("%s:%d: write %s: %w", r.page.Path, b.Line, b.Title, err)
		}
	}
	for i, s := range b.Steps {
		exit := 0
		if i == len(b.Steps)-1 {
			exit = b.Exit
		}
		step := r.foreground
		if b.Background != "" {
			step = r.background
		}
		err := r.moveDaemon()
		if err == nil {
			err = step(b, s, exit)
		}
		if err != nil {
			return fmt.Errorf("%s:%d: $ %s\n%w", r.page.Path, s.Line, cmp.Or(s.Command, "("+b.Background+")"), err)
		}
	}
	return nil
}

// foreground runs a command in the shell. It must end with the status exit.
func (r *run) foreground(b Block, s Step, exit int) error {
	expected, wait := Expect(s.Output), newWait(r.patience)
	for {
		text, status, err := r.shell.run(r.ports.replace(s.Command), commandTimeout)
		output := r.shown(text)
		switch {
		case err != nil:
			return fmt.Errorf("%w%s", err, section("output", output, -1))
		case status == exit && (expected.Matches(output) || sameForJQ(s, output)) && !(b.Retry && r.fills(s)):
			return nil
		case b.Retry && !(r.fills(s) && status == exit && wait.settled(output)) && wait.pause():
			continue
		case status != exit:
			return fmt.Errorf("exit status %d, want %d%s", status, exit, section("output", output, -1))
		case r.update:
			r.changes = append(r.changes, change{b, s, output})
			return nil
		}
		return mismatch(s, expected.difference(output), output)
	}
}

// fills reports whether the step gets its first output from this run. The runner then cannot know what to wait for.
func (r *run) fills(s Step) bool { return r.update && len(trimLines(s.Output)) == 0 }

func (r *run) close() error {
	err := r.shell.close()
	for _, t := range r.terminals {
		if harness.CoverageEnv() != nil && t.signal(syscall.SIGINT) == nil {
			_ = t.wait(5 * time.Second) // a daemon writes its counters as it ends; any other command is killed
		}
		err = errors.Join(err, t.kill())
	}
	return err
}
