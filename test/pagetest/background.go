package pagetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"
)

// background runs a step in the terminal that its block names, and waits for the lines that the step shows.
func (r *run) background(b Block, s Step, exit int) error {
	t := r.terminals[b.Background]
	var err error
	switch {
	case s.Command != "" && s.Command != interrupt:
		t, err = r.startTerminal(b.Background, s.Command)
	case t == nil:
		err = fmt.Errorf("no command was started with background=%s", b.Background)
	case s.Command == interrupt:
		err = t.interrupt()
	}
	if err == nil {
		err = r.await(t, b, s)
	}
	if err == nil && exit != 0 {
		if err = t.wait(r.patience); err == nil && t.cmd.ProcessState.ExitCode() != exit {
			err = fmt.Errorf("%s, want %d", t.cmd.ProcessState, exit)
		}
	}
	return err
}

func (r *run) startTerminal(name, command string) (*terminal, error) {
	if earlier := r.terminals[name]; earlier != nil {
		if err := earlier.wait(r.patience); err != nil {
			return nil, fmt.Errorf("stop the earlier command of %s with a line ^C: %w", name, err)
		}
		delete(r.terminals, name)
		if err := earlier.kill(); err != nil {
			return nil, err
		}
	}
	t, err := r.shell.background(r.ports.replace(command))
	if err == nil {
		r.terminals[name] = t
	}
	return t, err
}

// await waits until the terminal has printed the lines of the step.
func (r *run) await(t *terminal, b Block, s Step) error {
	expected, wait := Expect(s.Output), newWait(r.patience)
	fills := r.fills(s) && s.Command != interrupt
	for {
		ended := t.ended()
		text, err := t.output()
		if err != nil {
			return err
		}
		output := r.shown(text)
		output = output[min(t.seen, len(output)):]
		used, missing := expected.findIn(output)
		switch {
		case missing < 0 && !fills:
			t.seen += used
			return nil
		case !ended && !(fills && wait.settled(output)) && wait.pause():
			continue
		case r.update:
			t.seen += len(output)
			r.changes = append(r.changes, change{b, s, shortened(output)})
			return nil
		}
		return mismatch(s, missing, output)
	}
}

// shortened cuts the log of a starting daemon to the line with its address and the last line. The others have no fixed
// order.
func shortened(output []string) []string {
	i := slices.IndexFunc(output, func(line string) bool { return strings.Contains(line, " msg=listening ") })
	if i < 0 || i == len(output)-1 {
		return output
	}
	return []string{anyLines, output[i], anyLines, output[len(output)-1]}
}

// interrupt presses Ctrl-C and waits for the end of the command.
func (t *terminal) interrupt() error {
	if t.ended() {
		return errors.New("the command has already ended")
	}
	if err := t.signal(syscall.SIGINT); err != nil {
		return err
	}
	return t.wait(commandTimeout)
}

func (t *terminal) wait(timeout time.Duration) error {
	select {
	case <-t.done:
		return nil
	case <-time.After(timeout):
		return fmt.Errorf("the command did not end within %s", timeout)
	}
}
