package daemon

import (
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/privacy"
)

// SensitiveColumns warns of captured columns that probably should be excluded or encrypted.
func SensitiveColumns(cfg *config.Config, tables []*row.Schema, versions privacy.Versions) (warnings []kind.Problem) {
	for _, w := range sensitive.Warnings(cfg, tables, versions) {
		warnings = append(warnings, kind.Problem{Where: w.Where, What: w.What, Fix: w.Fix, Warning: true})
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
