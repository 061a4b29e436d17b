package dev

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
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
	for _, pattern := range slices.Concat(c.Views.Files, c.Events.Rules, c.Events.Folds, c.Events.Processes) {
		files, _ := filepath.Glob(c.Path(pattern)) // the daemon reports a malformed pattern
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
	info, err := os.Stat(file)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintln(file, info.Size(), info.Mode(), info.ModTime().UnixNano())
}
