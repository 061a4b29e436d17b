package capture

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/schemas"
)

// Load reads and registers the definitions of the named tables.
func (s *Source) Load(ctx context.Context, names []string) ([]*row.Schema, error) {
	if s.isDetached() {
		named, err := cdc.Captures(names)
		if err != nil {
			return nil, err
		}
		return newestByName(s.stored, named), nil
	}
	return ingest.LoadCatalog(ctx, s.Config(), s.stores.Registry, names)
}

// Existing returns those of the tables that the source still has.
func (s *Source) Existing(ctx context.Context, tables []*row.Schema) (found []*row.Schema, err error) {
	if len(tables) == 0 || s.isDetached() {
		return tables, nil
	}
	conn, err := cdc.Connect(ctx, s.Config())
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var oids []uint32
	for _, t := range tables {
		oids = append(oids, t.OID)
	}
	shapes, err := cdc.LoadShapes(ctx, conn, s.cfg.Source.Publication, oids)
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		if now := shapes[t.OID]; now != nil && now.Definition.QualifiedName() == t.QualifiedName() {
			found = append(found, t)
		}
	}
	return found, nil
}

// namesInSource returns the configured tables with the names that they have now, and without captured ones that no
// longer exist. The daemon starts nevertheless, and the views of these tables are paused, or follow them. The OIDs in
// lost identify no table.
func (s *Source) namesInSource(ctx context.Context, configured []string, lost []uint32) ([]string, error) {
	if len(s.stores.Registry.Tables()) == 0 {
		return configured, nil
	}
	if config.HealingOf(s.cfg).Follows {
		names, differences, err := follow.TablesOf(s.stores.Registry, lost...).Read(ctx, s.Config(), configured)
		for _, d := range differences {
			s.log.Warn(d.What, "fix", d.Fix)
		}
		if err != nil || !config.HealingOf(s.cfg).Follows {
			return names, err
		}
		names, awaited, err := s.WithoutAwaited(ctx, names)
		if len(awaited) > 0 {
			s.log.Warn("tables are captured as soon as they exist", "names", awaited, "fix", "run the migration, or correct source.tables")
		}
		return names, err
	}
	conn, err := cdc.Connect(ctx, s.Config())
	if err != nil {
		return nil, fmt.Errorf("look at the source: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var names []string
	hadName := tablesByName(s.stores.Registry, lost)
	for _, name := range configured {
		now, err := cdc.CurrentName(ctx, conn, name, hadName[name])
		if err != nil {
			return nil, fmt.Errorf("look at the source: %w", err)
		}
		if now != name {
			s.log.Warn("captured table has another name, or is gone", "table", name, "now", now)
		}
		if now != "" && !slices.Contains(names, now) {
			names = append(names, now)
		}
	}
	if len(names) == 0 {
		return configured, nil
	}
	return names, nil
}

// capturedLedgers returns the names of the captured ledgers that the source has, also if a restore has replaced them.
func capturedLedgers(ctx context.Context, s *Source) ([]string, error) {
	since, err := ingest.CapturedSince(ctx, s.stores.Control)
	names := cdc.TableNames(newestByName(s.stores.Registry.Tables(), func(t *row.Schema) bool {
		_, captured := since[t.OID]
		return captured && tablename.IsLedger(t.Name)
	}))
	if err != nil || len(names) == 0 {
		return nil, err
	}
	source := s.Config()
	source.Columns = nil
	present, _, err := follow.SplitAwaited(ctx, source, names)
	return present, err
}

// WithoutAwaited is follow.SplitAwaited. The daemon needs a table, so the captured ones stay if all entries wait.
func (s *Source) WithoutAwaited(ctx context.Context, names []string) (present, awaited []string, err error) {
	source := s.Config()
	source.Columns = nil
	if present, awaited, err = follow.SplitAwaited(ctx, source, names); err != nil || len(present) > 0 {
		return present, awaited, err
	}
	since, err := ingest.CapturedSince(ctx, s.stores.Control)
	if err != nil {
		return names, nil, err
	}
	captured, err := s.Existing(ctx, slices.DeleteFunc(slices.Clone(s.stores.Registry.Tables()), func(t *row.Schema) bool {
		_, ok := since[t.OID]
		return !ok
	}))
	if len(captured) == 0 {
		return names, nil, err
	}
	return cdc.TableNames(captured), awaited, nil
}

// tablesByName returns, for each name, the OIDs of the tables that ever had it while they were captured. Lost and
// ended tables have the OID 0.
func tablesByName(registry *schemas.Registry, lost []uint32) map[string][]uint32 {
	oids := map[string][]uint32{}
	for _, latest := range registry.Tables() {
		for _, t := range registry.Versions(latest.OID) {
			oid := t.OID
			if registry.Ended(t) || slices.Contains(lost, oid) {
				oid = 0
			}
			if name := t.QualifiedName(); !slices.Contains(oids[name], oid) {
				oids[name] = append(oids[name], oid)
			}
		}
	}
	return oids
}

// dropKnownProblems removes problems of captured tables from a report. They only keep these tables from being followed,
// so the daemon runs and logs them.
func (s *Source) dropKnownProblems(ctx context.Context, report *cdc.Report) error {
	since, err := ingest.CapturedSince(ctx, s.stores.Control)
	if err != nil {
		return err
	}
	for _, t := range report.Tables {
		if _, captured := since[t.OID]; !captured {
			return nil
		}
	}
	report.Problems = slices.DeleteFunc(report.Problems, func(p cdc.Problem) bool {
		if p.Code != "table-key" && p.Code != "replica-identity" {
			return false
		}
		s.log.Warn("captured table cannot be followed", "why", p.What, "fix", p.Fix)
		return true
	})
	return nil
}
