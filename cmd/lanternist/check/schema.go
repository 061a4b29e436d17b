package check

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// Schema checks the files, and compares them with the tables of the source as a new deployment would.
func Schema(ctx context.Context, file string) *Report {
	c := newSchemaCheck(file)
	c.checkTables(ctx, follow.Memory{})
	return c.Report
}

// schemaCheck is a check that uses only the files and the catalog of the source.
type schemaCheck struct {
	*Report
	cfg    *config.Config // nil if it cannot be read
	source cdc.Config
	defs   []*views.Definition
	valid  bool // the configuration and the views were read completely
}

// newSchemaCheck reads and checks the files.
func newSchemaCheck(file string) *schemaCheck {
	cfg, err := config.LoadWithoutSecrets(file)
	c := &schemaCheck{Report: &Report{Problems: []kind.Problem{}}, cfg: cfg}
	if cfg == nil {
		c.add(problemsOf("configuration", err))
		return c
	}
	defs, problems := checkFiles(cfg, err)
	c.defs, c.valid, c.source = defs, !anyBlocks(problems), capture.SourceConfig(cfg)
	c.source.Columns = &cdc.ColumnMemory{}
	c.add(problems, events.CheckRoutes(cfg), processes.CheckDefinitions(cfg))
	return c
}

func (c *schemaCheck) add(lists ...[]kind.Problem) {
	c.Problems = append(c.Problems, slices.Concat(lists...)...)
}

// checkTables checks the tables, and compares the files with them. It returns the tables that views can use. If there
// are none, it adds a problem with the reason.
func (c *schemaCheck) checkTables(ctx context.Context, memory follow.Memory) []*row.Schema {
	if c.cfg == nil || c.cfg.Source.URL.IsZero() {
		return nil
	}
	daemon := &daemonQuery{remembered: &memory} // with its memory, no daemon is asked
	names, differences := currentTables(ctx, c.cfg, daemon, c.source)
	c.source.Tables = names
	limited, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	excluded, excludedNotes, err := checkExclusions(limited, c.cfg, daemon, c.source, false)
	problems, notes, report := lookAtSource(ctx, cdc.PreflightSchema, c.source, events.UsedTables(c.cfg, c.defs))
	if len(report.Tables) > 0 { // else the problems explain the error
		c.add(problemsOf("source", err))
	}
	fit := checkFit(ctx, c.cfg, daemon, c.defs, report)
	c.add(problems, excluded, differences, fit.problems)
	c.Notes = slices.Concat(notes, excludedNotes, fit.notes)
	return fit.usable
}
