package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/internal/base/disk"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/journal/jetstream"
	"github.com/lanternist/lanternist/journal/segments"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// The functions of this file turn the configuration into the configurations of single parts.

// SourceConfig returns how the source is read.
func SourceConfig(c *config.Config) cdc.Config {
	s := cdc.DefaultConfig()
	s.URL = c.Source.URL.Reveal()
	s.Slot = c.Source.Slot
	s.Publication = c.Source.Publication
	s.Tables, s.NamedTables, s.ExcludeColumns = c.Source.Tables, c.Source.Tables, c.Source.ExcludeColumns
	s.CreateSlot, s.CreatePublication = *c.Source.Create, *c.Source.Create
	s.BatchBytes = int(c.Source.BatchBytes)
	return s
}

// zeroAsNone converts a setting in which 0 means none. For the projectors, 0 means the default.
func zeroAsNone(setting *int) int {
	if *setting == 0 {
		return -1
	}
	return *setting
}

// OpenControl opens the control store, which has small durable state.
func OpenControl(ctx context.Context, c *config.Config, log *slog.Logger) (control.Store, error) {
	return openControlOn(ctx, nil, c, log)
}

// openControlOn is OpenControl on a disk that is watched.
func openControlOn(ctx context.Context, d *disk.Disk, c *config.Config, log *slog.Logger) (control.Store, error) {
	if url := c.Journal.URL.Reveal(); url != "" {
		return control.OpenJetStream(ctx, url, c.Journal.Stream, c.Journal.Replicas, log)
	}
	return control.OpenPebbleOn(d, c.Path(c.Control.Dir), log)
}

// OpenJournalLog opens the log that holds the journal's entries.
func OpenJournalLog(ctx context.Context, c *config.Config, log *slog.Logger) (journal.Log, error) {
	return openJournalLogOn(ctx, nil, c, log)
}

// openJournalLogOn is OpenJournalLog on a disk that is watched.
func openJournalLogOn(ctx context.Context, d *disk.Disk, c *config.Config, log *slog.Logger) (engine journal.Log, err error) {
	if url := c.Journal.URL.Reveal(); url != "" {
		engine, err = jetstream.Open(ctx, url, jetstream.Config{Stream: c.Journal.Stream, Replicas: c.Journal.Replicas}, log)
	} else {
		engine, err = segments.Open(c.Path(c.Journal.Dir), segments.Config{Disk: d}, log)
	}
	if err != nil {
		return nil, fmt.Errorf("open journal: %w", err)
	}
	return engine, nil
}

// ParseViews reads all view files. Its error holds every problem of every file.
func ParseViews(c *config.Config) ([]*views.Definition, error) {
	files, err := c.ViewFiles()
	if err != nil {
		return nil, err
	}
	var defs []*views.Definition
	var problems []string
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("read view: %w", err)
		}
		some, err := views.Parse(file, data)
		if err != nil {
			problems = append(problems, err.Error())
		}
		defs = append(defs, some...)
	}
	if len(problems) > 0 {
		return defs, fmt.Errorf("%s", strings.Join(problems, "\n"))
	}
	return defs, nil
}

// CompileViews compiles the definitions with the tables, and checks that the configuration has the sinks of each view.
func CompileViews(c *config.Config, defs []*views.Definition, catalog []*row.Schema) ([]*views.View, error) {
	return compileFor(sinks.Configured(c), c.File, defs, catalog)
}

// compileViews is CompileViews with the sinks that are open.
func (d *Deployment) compileViews(defs []*views.Definition, catalog []*row.Schema) ([]*views.View, error) {
	names := d.Sinks.Names()
	if len(names) == 0 { // they are opened later
		names = sinks.Configured(d.cfg)
	}
	return compileFor(names, d.cfg.File, defs, catalog)
}

func compileFor(names sinks.Names, file string, defs []*views.Definition, catalog []*row.Schema) ([]*views.View, error) {
	compiled, err := views.Compile(defs, catalog)
	if err != nil {
		return nil, err
	}
	var problems []error
	for _, v := range compiled {
		problems = append(problems, names.MissingSinks(v, file))
	}
	if err := errors.Join(problems...); err != nil {
		return nil, err
	}
	return compiled, nil
}

// CheckOverrides refuses settings for projectors that do not exist.
func CheckOverrides(c *config.Config, compiled []*views.View) error {
	names := serviceProjectors(c)
	for _, v := range compiled {
		for _, sink := range sinks.Configured(c).Of(v) {
			names = append(names, v.Name()+"."+sink)
		}
	}
	if unknown := c.UnknownProjectors(names); len(unknown) > 0 {
		return unknown
	}
	return nil
}

// Quiet discards everything. Commands that print their results use it.
var Quiet = slog.New(slog.DiscardHandler)
