package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/testing/harness"
)

// idleConfig is a configuration that deploys nothing. The command config only reads it.
const idleConfig = `source: {url: "postgres://localhost/bench", tables: [public.bench]}
events: {consumers: {}}
`

// findSettings asks the daemon which settings it knows, because an older one refuses some.
func (s *session) findSettings(ctx context.Context) error {
	ofInit, err := harness.Settings()
	if err != nil {
		return err
	}
	s.known = map[string]string{}
	file := filepath.Join(s.dir, "settings.yaml")
	for _, tried := range append(ofInit, harness.Setting{Path: "source.gather", Value: pgbenchGather}) {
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
	s.ofInit = slices.DeleteFunc(ofInit, func(one harness.Setting) bool { return s.known[one.Path] == "" })
	program, err := os.ReadFile(s.binary)
	s.knowsValues = bytes.Contains(program, []byte("values: sql")) // the command config does not read views
	return err
}

// waitFor returns the parameter wait_for of a URL, or "" for a daemon that always waits for the sink.
func (s *session) waitFor(what string) string {
	if what == "sink" && s.known["http.wait_for"] == "" {
		return ""
	}
	return "&wait_for=" + what
}

// writeConfig writes the configuration, with the settings of init that the daemon knows.
func (d *daemon) writeConfig(text string) error {
	text, err := harness.Add(text, d.ofInit...)
	return errors.Join(err, os.WriteFile(d.configFile(), []byte(text), 0o600))
}

// writeView is writeConfig for a file of views.
func (d *daemon) writeView(name string, definition []byte) (err error) {
	text := string(definition)
	if d.knowsValues {
		text, err = harness.View(text)
	}
	return errors.Join(err, os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600))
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
