package daemon

import (
	"context"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
)

// tableWarningKind logs the settings that do not fit the captured tables: at the start, and after a migration.
func tableWarningKind() kindEntry {
	return kindEntry{
		open: func(_ context.Context, h *host) (kind.Service, error) {
			return kind.Service{Tasks: []func(context.Context){h.logTableWarnings}}, nil
		},
		Adopt: func(running, next *config.Config) { running.Source.ReviewedColumns = next.Source.ReviewedColumns },
	}
}

// logTableWarnings blocks until the context ends. It reads only the state, not the source.
func (h *host) logTableWarnings(ctx context.Context) {
	type line struct{ message, key, value string }
	var examined []*row.Schema
	var logged []line
	for {
		now := h.state.get()
		if tables := now.tables.captured(); !slices.EqualFunc(tables, examined, func(a, b *row.Schema) bool { return a.ID == b.ID }) {
			cfg := *now.config
			cfg.Source.Tables = now.tables.names
			var lines []line
			for _, w := range sensitive.Warnings(&cfg, tables, h.Registry) {
				lines = append(lines, line{w.What, "fix", w.Fix})
			}
			if err := CheckPrivacy(&cfg, now.tables.usable(), h.Registry); err != nil {
				lines = append(lines, line{"privacy.subjects no longer fits the tables; correct it before the next start", "detail", err.Error()})
			}
			for _, p := range events.CheckNames(&cfg, h.rules.Contracts(), tables) {
				lines = append(lines, line{"event type or column not known", "detail", p.What})
			}
			for _, w := range events.OutboxWarnings(&cfg, h.Registry, tables) {
				lines = append(lines, line{"outbox differs from its table", "detail", w})
			}
			for _, l := range lines {
				if !slices.Contains(logged, l) {
					h.Logger.Warn(l.message, l.key, l.value)
				}
			}
			examined, logged = tables, lines
		}
		if backoff.Sleep(ctx, time.Duration(h.Config.Source.SchemaCheck)) != nil {
			return
		}
	}
}
