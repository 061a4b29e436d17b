package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/lanternist/lanternist/test/harness"
)

// idleConfig is a configuration that deploys nothing. The command config only reads it.
const idleConfig = `source: {url: "postgres://localhost/bench", tables: [public.bench]}
events: {consumers: {}}
`

// spoolSize is source.spool in the one measurement that has it.
const spoolSize = "4GiB"

// findSettings asks the daemon which settings it knows, because an older one refuses some.
func (s *session) findSettings(ctx context.Context) error {
	optional := []harness.Setting{{Path: "source.gather", Value: pgbenchGather}, {Path: "source.spool", Value: spoolSize}}
	s.known = map[string]string{}
	file := filepath.Join(s.dir, "settings.yaml")
	for _, tried := range optional {
		text, err := harness.Add(idleConfig, tried)
		if err := errors.Join(err, os.WriteFile(file, []byte(text), 0o600)); err != nil {
			return err
		}
		out, err := exec.CommandContext(ctx, s.binary, "config", "--config", file).CombinedOutput()
		switch {
		case err == nil:
			s.known[tried.Path] = tried.Value
		case bytes.Contains(out, []byte(tried.Path)):
			s.say("This daemon does not have the setting %s: %s.", tried.Path, tried.Value)
		default:
			return fmt.Errorf("try the setting %s: %w\n%s", tried.Path, err, out)
		}
	}
	if s.options.usedColumns { // a daemon without the setting then fails
		s.ofConfig = []harness.Setting{{Path: "source.columns", Value: "used"}}
	}
	return nil
}

// writeConfig writes the configuration, with the settings that the options ask for.
func (d *daemon) writeConfig(text string) error {
	text, err := harness.Add(text, d.ofConfig...)
	return errors.Join(err, os.WriteFile(d.configFile(), []byte(text), 0o600))
}

func (d *daemon) writeView(name string, definition []byte) error {
	return os.WriteFile(filepath.Join(d.dir, name), definition, 0o600)
}

func (d *daemon) configFile() string { return filepath.Join(d.dir, "lanternist.yaml") }

// editConfig replaces texts of the configuration, given as pairs of old and new, and appends sections.
func (d *daemon) editConfig(sections string, pairs ...string) error {
	text, err := os.ReadFile(d.configFile())
	if err != nil {
		return err
	}
	return os.WriteFile(d.configFile(), []byte(strings.NewReplacer(pairs...).Replace(string(text))+sections), 0o600)
}
