package events

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// DeclaredFolds returns the folds of the configuration, also those of processes, and all of their errors. tables are
// the captured tables; nil if they are unknown. types are nil if they have errors of their own.
func DeclaredFolds(cfg *config.Config, types *contracts.Registry, tables []*row.Schema) ([]*envelopes.Fold, error) {
	files, err := cfg.Texts.Folds.OrRead(cfg.FoldFiles)
	errs := []error{err}
	var parsed []*envelopes.Fold
	for _, file := range files {
		if file.Err != nil {
			errs = append(errs, fmt.Errorf("read folds: %w", file.Err))
			continue
		}
		some, err := envelopes.ParseFolds(file.Path, file.Text)
		parsed, errs = append(parsed, some...), append(errs, err)
	}
	processes, err := DeclaredProcesses(cfg)
	errs = append(errs, err)
	if types != nil {
		errs = append(errs, processfile.UseContracts(types, processes...))
	}
	setting := "folds"
	if len(parsed) == 0 {
		setting = "processes"
	}
	for _, p := range processes {
		if slices.ContainsFunc(parsed, func(f *envelopes.Fold) bool { return f.Name == p.Name }) {
			errs = append(errs, p.Problemf(0, "there is a fold %q already, and the table of the process needs that name", p.Name))
		} else if f, err := processfile.Fold(p); err != nil {
			errs = append(errs, err)
		} else {
			parsed = append(parsed, f)
		}
	}
	compiled, err := envelopes.CompileFolds(parsed, types)
	if types != nil {
		errs = append(errs, err)
	}
	if len(compiled) > 0 && tables != nil && StoreTable(tables) == nil {
		why := "which is not captured; add lanternist.events to source.tables"
		if listsEventStore(cfg) {
			why = "which was not found in the source; run: lanternist migrations apply (or: lanternist migrations print --role ROLE)"
		}
		errs = append(errs, cfg.Problem("events."+setting, setting+" are made of the event store, "+why))
	}
	for _, f := range compiled {
		name := f.Schema().QualifiedName()
		if slices.ContainsFunc(tables, func(s *row.Schema) bool { return s.QualifiedName() == name }) {
			errs = append(errs, fmt.Errorf("%v has the name of a captured table, %s: views could not tell them apart", f, name))
		}
	}
	return compiled, errors.Join(errs...)
}

// StoreTable returns the table that lanternist.append writes to, or nil.
func StoreTable(tables []*row.Schema) *row.Schema {
	if i := slices.IndexFunc(tables, event.IsEventStore); i >= 0 {
		return tables[i]
	}
	return nil
}

// FoldsOf returns the folds that views use, in the form of plans.
func FoldsOf(list []*views.View) (used []plan.Table) {
	for _, v := range list {
		for _, s := range v.Schemas() {
			if t := (plan.Table{OID: s.OID, Name: s.QualifiedName(), Rows: -1}); folds.Owns(s.OID) && !slices.Contains(used, t) {
				used = append(used, t)
			}
		}
	}
	return used
}

// ClearFolds warns of folds that may store in clear text what is encrypted in their events.
func ClearFolds(cfg *config.Config, declared []*envelopes.Fold) (warnings []kind.Problem) {
	if cfg.Privacy == nil {
		return nil
	}
	rules := sensitive.PrivacyRules(cfg.Privacy)
	for _, f := range declared {
		name := f.Schema().QualifiedName()
		for _, subject := range slices.Sorted(maps.Keys(rules)) {
			events, sealed := rules[subject][envelopes.EventStoreTable]
			_, named := rules[subject][name]
			if streams := f.Category + "-"; !sealed || named || !strings.HasPrefix(streams, events.Prefix) && !strings.HasPrefix(events.Prefix, streams) {
				continue
			}
			warnings = append(warnings, kind.Problem{
				Where: "privacy", Warning: true, What: fmt.Sprintf("what %s says of a %s is sealed, and %s may repeat it in clear text", envelopes.EventStoreTable, subject, name),
				Fix: fmt.Sprintf("name the fold's personal columns in privacy.subjects.%s: {%s: {id: id, columns: […]}}", subject, name),
			})
		}
	}
	return warnings
}
