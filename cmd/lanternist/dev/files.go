package dev

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lanternist/lanternist/daemon/config"
)

// settled reports changes of a polled value once it has stopped changing. The steps of an editor or of a migration
// then count as one change.
type settled struct{ reported, last string }

func newSettled(value string) settled { return settled{value, value} }

func (s *settled) changed(value string) bool {
	changed := value == s.last && value != s.reported
	if s.last = value; changed {
		s.reported = value
	}
	return changed
}

// fileWatch notices changes of a configuration and of the files that it names.
type fileWatch struct {
	file  string
	cfg   *config.Config // the last valid one; may be nil
	state settled
}

// load reads the configuration. Only later changes are then reported.
func (w *fileWatch) load() (*config.Config, error) {
	before := fileStamp(w.file)
	cfg, err := config.Load(w.file)
	if err == nil {
		w.cfg = cfg
	}
	w.state = newSettled(before + w.namedStamp())
	return cfg, err
}

func (w *fileWatch) changed() bool { return w.state.changed(fileStamp(w.file) + w.namedStamp()) }

func (w *fileWatch) namedStamp() string {
	c := w.cfg
	if c == nil {
		return ""
	}
	var stamp strings.Builder
	for _, list := range []func() ([]string, error){c.ViewFiles, c.RuleFiles, c.FoldFiles, c.ProcessFiles} {
		files, err := list()
		fmt.Fprintln(&stamp, err)
		for _, file := range files {
			stamp.WriteString(fileStamp(file))
		}
	}
	return stamp.String() + contractsStamp(c)
}

// contractsStamp is fileStamp for all files of event types. It leaves out hidden files, which editors write.
func contractsStamp(c *config.Config) string {
	if c.Events.Contracts.Dir == "" {
		return ""
	}
	var stamp strings.Builder
	err := filepath.WalkDir(c.Path(c.Events.Contracts.Dir), func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && !strings.HasPrefix(entry.Name(), ".") {
			stamp.WriteString(fileStamp(file))
		}
		return err
	})
	return fmt.Sprint(stamp.String(), err)
}

// fileStamp returns a text that changes with a file.
func fileStamp(file string) string {
	var info unix.Stat_t
	if err := unix.Stat(file, &info); err != nil {
		return fmt.Sprintln(file, err)
	}
	return fmt.Sprintln(file, info.Size, info.Ino, info.Mtim, info.Ctim) // a copy may preserve Mtim, but not Ctim
}
