package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// inTerminal returns what a command line prints to a new terminal.
func inTerminal(t *testing.T, args ...string) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	number, err := unix.IoctlGetUint32(int(screen.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_WRONLY|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		defer terminal.Close()
		realMain(args, terminal, terminal)
	}()
	text, _ := io.ReadAll(screen) // it ends with EIO when the terminal is closed
	return strings.ReplaceAll(string(text), "\r", "")
}

func TestHelpFitsOnOneScreen(t *testing.T) {
	short := inTerminal(t, "--help")
	if strings.Count(short, "\n") > 23 || !strings.Contains(short, "lanternist --help | more") {
		t.Errorf("want at most 23 lines, with the way to all commands:\n%s", short)
	}
	_, piped, _ := lanternist("--help")
	for _, c := range newProgram(io.Discard).Model.Leaves(false) {
		entry, isDaily := "\n  "+c.Path()+"  ", c.Group != nil && c.Group.Key == "Daily work"
		if !strings.Contains(piped, entry) || strings.Contains(short, entry) != isDaily {
			t.Errorf("%s is in the wrong list", c.Path())
		}
	}
	if _, want, _ := lanternist("journal", "--help"); inTerminal(t, "journal", "--help") != want {
		t.Error("the help of a group differs in a terminal")
	}
}
