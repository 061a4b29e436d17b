package pagetest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// shell is the reader's terminal: one bash that keeps its variables and its directory between commands.
type shell struct {
	*process
	scratch  string // directory for the files that receive output
	input    io.Writer
	statuses *os.File
}

// shellLoop reads pairs of an output file and a command, and writes the exit status of each to descriptor 4. A command
// sees the status of the one before in $?.
const shellLoop = `__status=0; __return() { return "$1"; }; ` +
	`while IFS= read -r -d '' __output && IFS= read -r -d '' __command; do ` +
	`__return "$__status"; eval "$__command" </dev/null >>"$__output" 2>&1 4>&-; __status=$?; echo "$__status" >&4; done`

func startShell(dir, scratch string, env []string) (*shell, error) {
	cmd := bash(shellLoop)
	cmd.Dir, cmd.Env = dir, env
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	statuses, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	p, err := start(cmd, w)
	if err != nil {
		return nil, errors.Join(err, statuses.Close())
	}
	return &shell{process: p, scratch: scratch, input: input, statuses: statuses}, nil
}

// run runs a command and returns its stdout and stderr together. After an error, it returns the output so far.
func (s *shell) run(command string, timeout time.Duration) (output string, status int, err error) {
	file, err := os.CreateTemp(s.scratch, "output")
	if err != nil {
		return "", 0, err
	}
	defer file.Close()
	if err := s.statuses.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		return "", 0, err
	}
	if _, err = fmt.Fprintf(s.input, "%s\x00%s\x00", file.Name(), command); err == nil {
		_, err = fmt.Fscanln(s.statuses, &status)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("the command did not end within %s", timeout)
	} else if err != nil {
		err = fmt.Errorf("the shell has ended: %w", err)
	}
	text, readErr := io.ReadAll(file)
	return string(text), status, errors.Join(err, readErr)
}

// terminal is a command that runs beside the shell.
type terminal struct {
	*process
	log  string // the file with its output
	seen int    // the number of lines that the page has passed
}

// background starts a command with the shell's directory and exported variables.
func (s *shell) background(command string) (*terminal, error) {
	state, _, err := s.run(`export -p; printf 'cd %q\n' "$PWD"`, time.Minute)
	if err != nil {
		return nil, err
	}
	log, err := os.CreateTemp(s.scratch, "background")
	if err != nil {
		return nil, err
	}
	defer log.Close()
	// With the trap, bash outlives ^C and ends with the status of the command.
	cmd := bash("trap : INT\n" + state + command)
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{}, log, log
	p, err := start(cmd)
	if err != nil {
		return nil, err
	}
	return &terminal{process: p, log: log.Name()}, nil
}

func (s *shell) close() error { return errors.Join(s.kill(), s.statuses.Close()) }

// output returns what the command has printed. While it runs, an incomplete last line is left out.
func (t *terminal) output() (string, error) {
	ended := t.ended()
	data, err := os.ReadFile(t.log)
	text := string(data)
	if !ended {
		text = text[:strings.LastIndexByte(text, '\n')+1]
	}
	return text, err
}
