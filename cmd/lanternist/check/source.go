package check

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/store/control"
)

// checkSource is lookAtSource with the withheld columns that a daemon remembers. It also checks source.exclude_columns.
func checkSource(ctx context.Context, cfg *config.Config, daemon *daemonQuery, used []string) (problems, notes []kind.Problem, report *cdc.Report) {
	source := capture.SourceConfig(cfg)
	var differences []kind.Problem
	source.Tables, differences = currentTables(ctx, cfg, daemon, source)
	limited, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	var err error
	source.Columns, err = capture.StoredColumns(limited, cfg) // checkIdentity reports a store that cannot be read
	unknown := errors.Is(err, control.ErrLocked)
	if unknown {
		source.Columns, err = cdc.ReadColumnMemory(daemon.memory(ctx, cfg).Withheld)
		unknown = err != nil // the daemon does not answer
	}
	// This comes first, because lookAtSource adds to the memory what the entries match.
	excluded, excludedNotes, err := checkExclusions(limited, cfg, daemon, source, unknown)

	problems, notes, report = lookAtSource(ctx, cdc.Preflight, source, used)
	if err != nil && len(report.Tables) > 0 { // else the problems explain it
		excluded = append(excluded, kind.Problem{Where: "source", What: err.Error()})
	}
	for i := range problems {
		if unknown && problems[i].Code == "publication-tables" {
			problems[i].Fix += "\n-- if a table had a column list, take the statement from `lanternist status`, which has the list"
		}
	}
	return slices.Concat(problems, excluded, differences), append(notes, excludedNotes...), report
}

// checkExclusions checks the entries of source.exclude_columns. If the memory of a running daemon is unknown, the
// problems of its entries are only warnings, because they were right at its start.
func checkExclusions(ctx context.Context, cfg *config.Config, daemon *daemonQuery, source cdc.Config, unknown bool) (problems, notes []kind.Problem, err error) {
	var accepted []string
	if unknown && len(source.ExcludeColumns) > 0 {
		accepted = daemon.exclusions(ctx, cfg)
	}
	entries := source.ExcludeColumns
	for _, inForce := range []bool{false, true} {
		source.ExcludeColumns = slices.DeleteFunc(slices.Clone(entries), func(e string) bool { return slices.Contains(accepted, e) != inForce })
		report, err := cdc.CheckExclusions(ctx, source)
		if err != nil {
			return nil, nil, err
		}
		for _, p := range report.Problems {
			if inForce && p.Code == "exclude-missing" {
				p.What += "; if it was renamed, the running daemon still excludes it"
			}
			problems = append(problems, kind.Problem{Where: "source", What: p.What, Fix: p.Fix, Warning: inForce || p.Severity == cdc.Warning, Code: p.Code})
		}
		for _, n := range report.Notes {
			notes = append(notes, kind.Problem{Where: "source", What: n.What, Fix: n.Fix, Code: n.Code})
		}
	}
	return problems, notes, nil
}
