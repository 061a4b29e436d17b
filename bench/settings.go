package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// setting is a part of a configuration that older daemons refuse.
type setting struct {
	name   string
	source string // text in the section source
	rest   string // further sections
}

var (
	indexColumns = setting{name: "index_columns", rest: "mirror: {index_columns: true}\nsnapshot: {range_rows: 1000000}\n"}
	spool        = setting{name: "spool", source: "spool: 4GiB, "}
	gather       = setting{name: "gather", source: "gather: " + pgbenchGather + ", "}
)

// settingsOfInit has the settings for speed that init writes. Every daemon gets those that it knows.
var settingsOfInit = []setting{indexColumns, spool}

// addTo returns a configuration with the setting.
func (s setting) addTo(config string) string {
	return strings.Replace(config, "source: {", "source: {"+s.source, 1) + s.rest
}

// idleConfig is a configuration that deploys nothing. The command config only reads it.
const idleConfig = `source: {url: "postgres://localhost/bench", tables: [public.bench]}
events: {consumers: {}}
`

// findSettings asks the daemon which settings it knows.
func (s *session) findSettings(ctx context.Context) error {
	s.knows = map[setting]bool{}
	file := filepath.Join(s.dir, "settings.yaml")
	for _, tried := range append([]setting{gather}, settingsOfInit...) {
		if err := os.WriteFile(file, []byte(tried.addTo(idleConfig)), 0o600); err != nil {
			return err
		}
		out, err := exec.CommandContext(ctx, s.binary, "config", "--config", file).CombinedOutput()
		switch {
		case err == nil:
			s.knows[tried] = true
		case bytes.Contains(out, []byte(tried.name)):
			s.say("This daemon does not have the setting %s.", tried.name)
		default:
			return fmt.Errorf("try the setting %s: %w\n%s", tried.name, err, out)
		}
	}
	return nil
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
