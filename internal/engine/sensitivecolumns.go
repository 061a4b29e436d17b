package engine

import (
	"context"
	"slices"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/base/delay"
	"github.com/lanternist/lanternist/internal/engine/sensitive"
	"github.com/lanternist/lanternist/privacy"
	"github.com/lanternist/lanternist/row"
)

// SensitiveColumns warns of captured columns that probably should be excluded or encrypted.
func SensitiveColumns(cfg *config.Config, tables []*row.Schema) (warnings []Problem) {
	for _, w := range sensitive.Warnings(cfg, tables, nil) {
		warnings = append(warnings, Problem{Where: w.Where, What: w.What, Fix: w.Fix, Warning: true})
	}
	return warnings
}

// sensitiveTexts returns the same warnings for a plan.
func sensitiveTexts(cfg *config.Config, tables []*row.Schema, versions privacy.Versions) (texts []string) {
	for _, w := range sensitive.Warnings(cfg, tables, versions) {
		texts = append(texts, w.What+"; fix: "+w.Fix)
	}
	return texts
}

// sensitiveKind logs these warnings at the start, and when a changed table causes a new one.
func sensitiveKind() kind {
	return kind{
		open: func(_ context.Context, h *host) (service, error) {
			return service{tasks: []func(context.Context){h.logSensitiveColumns}}, nil
		},
		adopt: func(running, next *config.Config) { running.Source.ReviewedColumns = next.Source.ReviewedColumns },
	}
}

// logSensitiveColumns blocks until the context ends. It reads only the state, not the source.
func (h *host) logSensitiveColumns(ctx context.Context) {
	var examined []*row.Schema
	var logged []sensitive.Warning
	for {
		now := h.state.get()
		if tables := now.tables.captured(); !slices.EqualFunc(tables, examined, func(a, b *row.Schema) bool { return a.ID == b.ID }) {
			cfg := *now.config
			cfg.Source.Tables = now.tables.names
			warnings := sensitive.Warnings(&cfg, tables, h.Registry)
			for _, w := range warnings {
				if !slices.Contains(logged, w) {
					h.log.Warn(w.What, "fix", w.Fix)
				}
			}
			examined, logged = tables, warnings
		}
		if delay.For(ctx, time.Duration(h.cfg.Source.SchemaCheck)) != nil {
			return
		}
	}
}
