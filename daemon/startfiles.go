package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// A start switches nothing that was prepared, and nothing that does not fit the database. It keeps the stored files in
// force instead, because the disk already has those of the next release.

// WithFilesInForce returns a configuration with those settings and texts of the stored one that an apply changes.
func WithFilesInForce(onDisk, stored *config.Config) *config.Config {
	cfg := *onDisk
	for _, k := range kinds() {
		if k.Adopt != nil {
			k.Adopt(&cfg, stored)
		}
	}
	cfg.Source.Tables, cfg.Source.ExcludeColumns, cfg.Views.Files = stored.Source.Tables, stored.Source.ExcludeColumns, stored.Views.Files
	cfg.Texts, cfg.HTTP.CORS, cfg.Projectors.Overrides = stored.Texts, stored.HTTP.CORS, stored.Projectors.Overrides
	if cfg.Access != nil && stored.Access != nil { // only a start adds or removes the section
		cfg.Access = stored.Access
	}
	sinks.KeepSections(&cfg, stored)
	return &cfg
}

// choosesFiles reports whether the start calls chooseFiles.
func (d *Deployment) choosesFiles() bool {
	return d.cfg.Cluster == nil && d.options.applied == nil && d.options.slot == nil
}

// continuesPreparation reports whether chooseFiles will find a preparation, and so needs no file on the disk. It creates no
// store, and reports false if it cannot read one.
func (d *Deployment) continuesPreparation(ctx context.Context) bool {
	var p *shared.Preparation
	return d.choosesFiles() && stores.With(ctx, d.cfg, stores.ControlOnly, func(s *stores.Stores) (err error) {
		p, err = shared.ReadPreparation(ctx, s.Control)
		return err
	}) == nil && p != nil
}

// chooseFiles decides which files the start of a single daemon puts in force, and returns their views. defs are those
// on the disk.
func (d *Deployment) chooseFiles(ctx context.Context, defs []*views.Definition) ([]*views.Definition, error) {
	p, err := shared.ReadPreparation(ctx, d.Control)
	if err != nil {
		return nil, err
	}
	stored, unusable := shared.ReadFiles(ctx, d.Control, d.cfg.File)
	if d.malformed != nil && (stored == nil || p == nil) {
		return nil, diag.BadInput(d.malformed)
	}
	if stored == nil {
		return defs, unusable
	}
	if d.malformed != nil {
		d.log.Warn("files on the disk have a mistake", "error", d.malformed)
	} else if hash, err := shared.FilesHash(d.cfg); err != nil {
		return nil, diag.BadInput(err)
	} else if p == nil || p.Unfit != "" && p.Unfit != hash {
		if p, err = d.prepareUnfit(ctx, stored, defs, hash); p == nil || err != nil {
			return defs, errors.Join(err, d.options.access.Use(d.cfg))
		}
	}
	if unusable != nil {
		return nil, diag.BadInput(fmt.Errorf("the files on the disk are not applied yet, and the earlier ones cannot be used: %w\n"+
			"keep their variables and secrets until `lanternist apply` has ended", unusable))
	}
	onDisk := d.cfg
	d.cfg = WithFilesInForce(onDisk, stored)
	d.cfg.Source.ExcludeColumns, d.cfg.Access = p.Excluded, withoutRevoked(d.cfg.Access, onDisk.Access)
	d.log.Warn("a deployment is prepared, so the earlier files stay in force", "fix", "after the migrations, run: lanternist apply --wait")
	if d.contracts, err = events.LoadContracts(d.cfg); err == nil {
		defs, err = ParseViews(d.cfg)
	}
	return defs, errors.Join(err, d.options.access.Use(d.cfg))
}

// withoutRevoked returns the keys and issuers of a section that a later one still has. Both are nil, or neither is.
func withoutRevoked(section, later *config.Access) *config.Access {
	if section == nil {
		return nil
	}
	rest := *section
	rest.Keys, rest.Issuers = map[string]config.AccessKey{}, map[string]config.AccessIssuer{}
	for name, key := range section.Keys {
		if kept, ok := later.Keys[name]; ok {
			key.SHA256, key.Expires = kept.SHA256, kept.Expires
			rest.Keys[name] = key
		}
	}
	for name, issuer := range section.Issuers {
		if kept, ok := later.Issuers[name]; ok {
			issuer.Secret, issuer.JWKS = kept.Secret, kept.JWKS
			rest.Issuers[name] = issuer
		}
	}
	return &rest
}

// prepareUnfit stores a preparation of the files on the disk, and returns it. It ends the preparation instead if they
// fit, or only add views: these wait by themselves.
func (d *Deployment) prepareUnfit(ctx context.Context, stored *config.Config, defs []*views.Definition, hash string) (*shared.Preparation, error) {
	deployed, err := follow.AcceptedViews(ctx, d.Control, d.Registry)
	if err != nil {
		return nil, err
	}
	misfit := d.checkChanges(ctx, stored, defs, deployed)
	if misfit == nil {
		return nil, shared.DeletePreparation(ctx, d.Control)
	}
	d.log.Warn("changed files do not fit the database, and are only prepared", "error", misfit)
	p := &shared.Preparation{Since: time.Now().UTC(), Excluded: exclusionsBefore(stored, d.cfg, deployed), Embedders: changedEmbedders(stored, d.cfg), Unfit: hash}
	if p.Target, err = shared.TargetOf(d.cfg); err != nil {
		return nil, diag.BadInput(errors.Join(misfit, err))
	}
	return p, p.Write(ctx, d.Control)
}

// checkChanges returns why the differences between the stored files and those on the disk need a migration.
func (d *Deployment) checkChanges(ctx context.Context, stored *config.Config, defs []*views.Definition, deployed []*views.View) error {
	earlier, _ := ParseViews(stored) // a view that this version cannot parse counts as new
	var added, changed []*views.Definition
	for _, def := range defs {
		if i := slices.IndexFunc(earlier, func(was *views.Definition) bool { return was.Name == def.Name }); i < 0 {
			added = append(added, def)
		} else if earlier[i].Text() != def.Text() {
			changed = append(changed, def)
		}
	}
	was, _ := shared.DigestOf(stored) // nil differs in all sections
	now, _ := shared.DigestOf(d.cfg)  // later steps report the error
	sections := was.Differences(now)
	ofEvents := slices.ContainsFunc(sections, func(s string) bool {
		return strings.HasPrefix(s, "events.") && !strings.HasPrefix(s, "events.consumers.")
	})
	if len(changed) == 0 && !ofEvents && !slices.Contains(sections, shared.SectionAccess) {
		return nil
	}
	tables, follows := d.tablesOfFiles(ctx), config.HealingOf(d.cfg).Follows
	declared, _ := events.DeclaredFolds(d.cfg, d.contracts, tables) // likewise
	usable, memory := slices.Concat(tables, folds.Definitions(declared)), follow.Remember(deployed, follows, d.Registry)
	var errs []error
	for _, def := range memory.Apply(slices.Concat(changed, added), follows) {
		_, err := views.Compile([]*views.Definition{def}, usable)
		was := compiledOf(deployed, def.Name)
		if was != nil && was.Source() != def.Source() || was == nil && follow.LacksOnlyNames(err, d.cfg.Source.Tables) {
			errs = append(errs, err)
		}
	}
	if ofEvents {
		current, _ := follow.OutboxesOf(d.cfg, d.Registry).Current(d.cfg, tables)
		errs = append(errs, events.Check(current, d.contracts, tables))
	}
	return errors.Join(errs...)
}

// tablesOfFiles returns the tables that source.tables names. If the source does not answer, it returns the known ones.
func (d *Deployment) tablesOfFiles(ctx context.Context) []*row.Schema {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	source := capture.SourceConfig(d.cfg)
	names, _, err := follow.TablesOf(d.Registry).Read(ctx, source, source.Tables)
	if err == nil {
		var report *cdc.Report
		if report, err = cdc.PreflightTables(ctx, source, names); err == nil {
			return report.Tables
		}
	}
	d.log.Warn("changed files are compared with the tables as they were last seen", "error", err)
	return d.Registry.Tables()
}
