package check

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// savingMin is the least saving for which source.columns: used is recommended. It must also be a quarter of the mirror.
const savingMin = 100 << 20

// estimate returns the cost of the deployment that the files describe.
func (s *examinedSource) estimate(ctx context.Context) *Estimate {
	least := *s.cfg
	least.Source.Columns = config.ColumnsUsed
	use := used.ReadersOf(&least).With(s.compiled, nil)
	return EstimateCost(ctx, SizingRequest{
		Source: capture.SourceConfig(s.cfg), Mirror: mirror.Config{PlainIndexes: !*s.cfg.Mirror.IndexColumns},
		Tables: s.report.Tables, Views: s.compiled, SinksOf: sinks.Configured(s.cfg).Of,
		IsUsed: func(table *row.Schema, column string) bool {
			selects, _ := use(table)
			return selects == nil || selects(&table.Columns[table.Column(column)])
		},
		OnlyUsed: s.cfg.Source.Columns == config.ColumnsUsed,
	})
}

// recommendUsed returns a note if unused columns are a large part of the mirror.
func recommendUsed(e *Estimate) []kind.Problem {
	if e.All == nil || e.All.MirrorBytes-e.Used.MirrorBytes < max(savingMin, e.All.MirrorBytes/4) {
		return nil
	}
	return []kind.Problem{{
		Where: "source", Code: "unused-columns",
		What: fmt.Sprintf("without the columns that nothing uses, the mirror would have %s instead of %s", output.Bytes(e.Used.MirrorBytes), output.Bytes(e.All.MirrorBytes)),
		Fix:  "set source.columns: used, unless later readers must replay whole rows",
	}}
}
