package events

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// NewTranslator returns a translator of the journal's events into those that consumers see. It uses the outboxes and
// rules of the configuration, and writes nothing. tables returns the captured tables.
func NewTranslator(ctx context.Context, cfg *config.Config, source event.Source, s *stores.Stores, tables func() []*row.Schema) (*envelopes.Translator, error) {
	d, _, err := readRules(ctx, cfg, s, tables, nil)
	if err != nil {
		return nil, err
	}
	return envelopes.New(d, source, s.Journal)
}

// DeclaredRules returns the configured outboxes and rules. Together with an error, it returns those that are valid.
func DeclaredRules(cfg *config.Config) (envelopes.Config, error) {
	d := envelopes.Config{Strict: cfg.Events.Contracts.Strict}
	for _, o := range cfg.Events.Outbox {
		d.Outboxes = append(d.Outboxes, envelopes.Outbox{Table: o.Table, Columns: o.Columns})
	}
	var errs []error
	files, err := cfg.Texts.Rules.OrRead(cfg.RuleFiles)
	errs = append(errs, err)
	for _, file := range files {
		if file.Err != nil {
			errs = append(errs, fmt.Errorf("read rules: %w", file.Err))
			continue
		}
		rules, err := envelopes.ParseRules(file.Path, file.Text)
		d.Rules = append(d.Rules, rules...)
		errs = append(errs, err)
	}
	return d, errors.Join(errs...)
}

// Check checks outboxes, rules and consumers against the captured tables. types are nil if they have errors of
// their own.
func Check(cfg *config.Config, types *contracts.Registry, tables []*row.Schema) error {
	d, err := DeclaredRules(cfg)
	d.Contracts = types
	errs := []error{err}
	if err == nil {
		_, err := envelopes.New(d, event.Source{}, nil)
		errs = append(errs, err)
	}
	if len(tables) > 0 {
		errs = append(errs, envelopes.CheckRules(d.Rules, tables, nil), envelopes.CheckOutboxes(d.Outboxes, tables), checkFromExisting(cfg, tables))
	}
	return errors.Join(errs...)
}

// OutboxWarnings returns where events.outbox differs from the captured tables, each with its fix. It does no I/O.
func OutboxWarnings(cfg *config.Config, registry *schemas.Registry, tables []*row.Schema) (warnings []string) {
	current, differences := follow.OutboxesOf(cfg, registry).Current(cfg, tables)
	for _, d := range differences {
		warnings = append(warnings, d.What+": "+d.Fix)
	}
	for _, o := range current.Events.Outbox {
		for _, err := range kind.Flatten(envelopes.CheckOutboxes([]envelopes.Outbox{{Table: o.Table, Columns: o.Columns}}, tables)) {
			warnings = append(warnings, err.Error())
		}
	}
	return warnings
}

// RuleWarnings returns the rules in force that do not fit the captured tables, each with its fix. It does no I/O.
func RuleWarnings(t *envelopes.Translator, tables []*row.Schema) (warnings []string) {
	for _, reason := range t.Latest().Unfit(tables) {
		warnings = append(warnings, reason+": "+envelopes.UnfitHint)
	}
	return warnings
}
