package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/base/badinput"
)

// isErasable reports whether values may have to be removed from the files of the mirror.
func isErasable(cfg *config.Config) bool {
	return cfg.Privacy != nil || len(cfg.Source.ExcludeColumns) > 0
}

// settleColumns checks source.exclude_columns, and from then on stores which columns are withheld. It is called when the
// source is known to be the right one. What is stored about another database does not apply.
func (d *Deployment) settleColumns(ctx context.Context, sameDatabase bool) (err error) {
	// The stored memory is read again, because the checks of the source have added this start's entries to d.columns.
	d.columns = &cdc.ColumnMemory{}
	if sameDatabase {
		if d.columns, err = ingest.ReadColumnMemory(ctx, d.Control); err != nil {
			return err
		}
	}
	report, err := cdc.CheckExclusions(ctx, d.sourceConfig())
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	if !report.OK() {
		return badinput.Mark(preflightError(report))
	}
	for _, p := range slices.Concat(report.Problems, report.Notes) {
		if p.Code != "exclude-copy" { // the memory logs each copy once
			d.log.Warn(p.What, "fix", p.Fix)
		}
	}
	d.columns.LogTo(d.log)
	return ingest.KeepColumnMemory(ctx, d.Control, d.columns)
}

// errExclusionsChanged refuses an apply. It could otherwise capture a new table with the columns that are to be excluded.
var errExclusionsChanged = errors.New("source.exclude_columns has changed, and takes effect only at a start: restart the daemon, which also applies the other changes")

// checkSameExclusions returns an error if a configuration excludes other columns than the running one.
func (d *Deployment) checkSameExclusions(next *config.Config) error {
	set := func(c *config.Config) []string {
		return slices.Compact(slices.Sorted(slices.Values(c.Source.ExcludeColumns)))
	}
	if !slices.Equal(set(d.cfg), set(next)) {
		return errExclusionsChanged
	}
	return nil
}

// StoredColumns returns what is stored about withheld columns, or nil if nothing has run. While a daemon has the
// folders, it returns control.ErrLocked.
func StoredColumns(ctx context.Context, cfg *config.Config) (memory *cdc.ColumnMemory, err error) {
	if cfg.Journal.URL.IsZero() && !StateExists(cfg) {
		return nil, nil
	}
	store, err := OpenControl(ctx, cfg, Quiet)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	return ingest.ReadColumnMemory(ctx, store)
}
