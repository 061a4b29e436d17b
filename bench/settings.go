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

// spoolSize is source.spool in the one measurement that has it.
const spoolSize = "4GiB"

// editionDefaults replace the edition for a daemon that has none, so that versions are compared with equal settings.
var editionDefaults = []harness.Setting{
	{Path: "source.schema_change", Value: "follow"},
	{Path: "source.on_gap", Value: "recover"},
	{Path: "mirror.index_columns", Value: "true"},
	{Path: "snapshot.range_rows", Value: "1000000"},
	{Path: "http.wait_for", Value: "mirror"},
}

// findSettings asks the daemon which settings it knows, because an older one refuses some.
func (s *session) findSettings(ctx context.Context) error {
	edition := []harness.Setting{{Path: "edition", Value: "2027"}}
	optional := []harness.Setting{{Path: "source.gather", Value: pgbenchGather}, {Path: "source.spool", Value: spoolSize}}
	s.known = map[string]string{}
	file := filepath.Join(s.dir, "settings.yaml")
	for _, tried := range slices.Concat(edition, editionDefaults, optional) {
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
		s.ofConfig = append(edition, harness.Setting{Path: "source.columns", Value: "used"})
		return nil
	}
	if s.known["edition"] != "" {
		s.ofConfig = edition
		return nil
	}
	s.ofConfig = slices.DeleteFunc(slices.Clone(editionDefaults), func(one harness.Setting) bool { return s.known[one.Path] == "" })
	program, err := os.ReadFile(s.binary)
	if bytes.Contains(program, []byte("values: sql")) { // the command config does not read views
		s.ofViews = []harness.Setting{{Path: "values", Value: "sql"}}
	}
	return err
}

// waitFor returns the parameter wait_for of a URL, or "" for a daemon that always waits for the sink.
func (s *session) waitFor(what string) string {
	if what == "sink" && s.known["http.wait_for"] == "" {
		return ""
	}
	return "&wait_for=" + what
}

// writeConfig writes the configuration, with the edition or the settings that replace it.
func (d *daemon) writeConfig(text string) error {
	text, err := harness.Add(text, d.ofConfig...)
	return errors.Join(err, os.WriteFile(d.configFile(), []byte(text), 0o600))
}

// writeView is writeConfig for a file of views.
func (d *daemon) writeView(name string, definition []byte) error {
	text, err := harness.Add(string(definition), d.ofViews...)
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
