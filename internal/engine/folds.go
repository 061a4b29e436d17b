package engine

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/folds"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/process/processfile"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/views"
)

// DeclaredFolds returns the folds of the configuration, also those of processes, and all of their errors. tables are
// the captured tables; nil if they are unknown. types are nil if they have errors of their own.
func DeclaredFolds(cfg *config.Config, types *contracts.Registry, tables []*row.Schema) ([]*domain.Fold, error) {
	files, err := cfg.FoldFiles()
	errs := []error{err}
	var parsed []*domain.Fold
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			errs = append(errs, fmt.Errorf("read folds: %w", err))
			continue
		}
		some, err := domain.ParseFolds(file, data)
		parsed, errs = append(parsed, some...), append(errs, err)
	}
	processes, err := DeclaredProcesses(cfg)
	errs = append(errs, err)
	setting := "folds"
	if len(parsed) == 0 {
		setting = "processes"
	}
	for _, p := range processes {
		if slices.ContainsFunc(parsed, func(f *domain.Fold) bool { return f.Name == p.Name }) {
			errs = append(errs, p.Problemf(0, "there is a fold %q already, and the table of the process needs that name", p.Name))
		} else if f, err := processfile.Fold(p); err != nil {
			errs = append(errs, err)
		} else {
			parsed = append(parsed, f)
		}
	}
	compiled, err := domain.CompileFolds(parsed, types)
	if types != nil {
		errs = append(errs, err)
	}
	if len(compiled) > 0 && tables != nil && eventStoreOf(tables) == nil {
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

// eventStoreOf returns the table that lanternist.append writes to, or nil.
func eventStoreOf(tables []*row.Schema) *row.Schema {
	if i := slices.IndexFunc(tables, domain.IsEventStore); i >= 0 {
		return tables[i]
	}
	return nil
}

// openFolds registers the tables of the declared folds, so that views can use them.
func (d *Deployment) openFolds(ctx context.Context) error {
	declared, err := DeclaredFolds(d.cfg, d.contracts, d.state.get().tables.captured())
	if err != nil {
		return badinput.Mark(err)
	}
	if err := admitAtStart(ctx, d.cfg, d.Control); err != nil {
		return err
	}
	if d.folds, err = folds.Open(ctx, declared, d.Control, d.Registry, d.log); err != nil {
		return err
	}
	d.state.update(func(next *state) { next.tables = next.tables.with(d.folds.Schemas()...) })
	return nil
}

// runFolds builds the folds that are incomplete.
func (n *Daemon) runFolds(ctx context.Context) error {
	return n.folds.Run(ctx, n.capture.Pump.Do, func(ctx context.Context, lsn pglogrepl.LSN) (pglogrepl.LSN, error) {
		after, err := cdc.PositionAfter(ctx, n.source.Config(), lsn)
		n.capture.Reader.RequestPosition(after)
		return after, err
	})
}

// foldsOf returns the folds that views use, in the form of plans.
func foldsOf(list []*views.View) (used []plan.Table) {
	for _, v := range list {
		for _, s := range v.Schemas() {
			if t := (plan.Table{OID: s.OID, Name: s.QualifiedName(), Rows: -1}); folds.Owns(s.OID) && !slices.Contains(used, t) {
				used = append(used, t)
			}
		}
	}
	return used
}
