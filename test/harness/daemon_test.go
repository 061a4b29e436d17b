package harness

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestDaemonLog(t *testing.T) {
	l := newDaemonLog()
	go func() {
		fmt.Fprint(l, "level=INFO msg=lis")
		fmt.Fprintln(l, "tening")
	}()
	if !l.find(time.Minute, "msg=other", "msg=listening") {
		t.Error("not found")
	}
	l.end()
	if l.find(time.Minute, "nothing") {
		t.Error("found in a log that has ended")
	}
}

func TestDaemonEnds(t *testing.T) {
	var copied strings.Builder
	d := Start(t, Command{Binary: "sh", Args: []string{"-c", "echo $WORD >&2; exit 3"}, Env: []string{"WORD=bye"}, Output: &copied})
	if code, err := d.Wait(time.Minute); code != 3 || err != nil || d.Log() != "bye\n" || copied.String() != d.Log() {
		t.Errorf("code %d, %v, log %q, copy %q", code, err, d.Log(), copied.String())
	}
	if d.Stop(time.Minute) == nil || !errors.Is(d.API("http://"+Address(t), "").Await(t.Context(), Working, time.Minute), ErrEnded) {
		t.Error("a process that has ended was stopped, or is ready")
	}
	d = Start(t, Command{Binary: "tail", Args: []string{"-f", os.DevNull}})
	if d.State() != nil || d.Stop(time.Minute) == nil || d.State().ExitCode() != -1 {
		t.Errorf("a process that does not handle SIGTERM: %v", d.State())
	}
	if _, err := Launch(Command{Binary: filepath.Join(t.TempDir(), "missing")}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing program: %v", err)
	}
}
