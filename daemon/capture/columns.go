package capture

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/diag"
)

// settleColumns checks source.exclude_columns, and from then on stores which columns are withheld. It is called when
// the source is known to be the right one.
func (s *Source) settleColumns(ctx context.Context, sameDatabase bool) (err error) {
	// The stored memory is read again, because the checks of the source have added this start's entries to s.columns.
	if s.columns, err = s.readColumns(ctx, sameDatabase); err != nil {
		return err
	}
	report, err := cdc.CheckExclusions(ctx, s.Config())
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	if !report.OK() {
		return diag.BadInput(preflightError(report))
	}
	for _, p := range slices.Concat(report.Problems, report.Notes) {
		if p.Code != "exclude-copy" { // the memory logs each copy once
			s.log.Warn(p.What, "fix", p.Fix)
		}
	}
	s.columns.LogTo(s.log)
	return ingest.KeepColumnMemory(ctx, s.stores.Control, s.columns)
}

// readColumns returns a copy of what is stored about withheld columns. In another database, their names identify them.
func (s *Source) readColumns(ctx context.Context, sameDatabase bool) (_ *cdc.ColumnMemory, err error) {
	source := SourceConfig(s.cfg)
	if source.Columns, err = ingest.ReadColumnMemory(ctx, s.stores.Control); err == nil && !sameDatabase {
		err = wrapError("find the withheld columns in the new database", cdc.MoveColumns(ctx, source, s.stores.Registry.Latest))
	}
	return source.Columns, err
}

// StoredColumns returns what is stored about withheld columns, or nil if nothing has run. While a daemon has the
// folders, it returns control.ErrLocked.
func StoredColumns(ctx context.Context, cfg *config.Config) (memory *cdc.ColumnMemory, err error) {
	if !stores.Exist(cfg) {
		return nil, nil
	}
	err = stores.With(ctx, cfg, stores.ControlOnly, func(s *stores.Stores) (err error) {
		memory, err = ingest.ReadColumnMemory(ctx, s.Control)
		return err
	})
	return memory, err
}

// SameExclusions reports whether two configurations exclude the same columns.
func SameExclusions(a, b *config.Config) bool {
	set := func(c *config.Config) []string {
		return slices.Compact(slices.Sorted(slices.Values(c.Source.ExcludeColumns)))
	}
	return slices.Equal(set(a), set(b))
}

// errOutage refuses a change while the daemon waits for its source, or recovers from a gap.
var errOutage = errors.New("the daemon does not read the source now; apply again when it does, see: lanternist status")

// Away returns one error for the user if err means that the source cannot be asked now, and otherwise nil.
func Away(err error) error {
	switch {
	case errors.Is(err, errOutage):
		return errOutage
	case isConnectionError(err), errors.As(err, new(*pgconn.ConnectError)), isAny(err, io.EOF, context.DeadlineExceeded):
		first, _, _ := strings.Cut(strings.ReplaceAll(err.Error(), "\n\t", " "), "\n") // each query has failed alike
		return fmt.Errorf("the source does not answer; apply again when it does: %s", first)
	}
	return nil
}

// CheckChange returns an error during an outage, or if a start would refuse the excluded columns of a configuration. It
// returns the memory with which the tables of that configuration are read. For other entries, that is a copy.
func (s *Source) CheckChange(ctx context.Context, next *config.Config) (_ *cdc.ColumnMemory, err error) {
	if s.outage.Load() != nil {
		return nil, errOutage
	}
	if SameExclusions(s.cfg, next) {
		return s.columns, nil
	}
	source := SourceConfig(next)
	if source.Columns, err = s.readColumns(ctx, true); err != nil {
		return nil, err
	}
	report, err := cdc.CheckExclusions(ctx, source)
	if err != nil {
		return nil, fmt.Errorf("look at the source: %w", err)
	}
	if !report.OK() {
		err = preflightError(report)
	}
	return source.Columns, err
}
