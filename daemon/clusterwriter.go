package daemon

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/diag"
)

// becomeClusterWriter is becomeWriter with the stored tables and views of a cluster. The first start of a cluster uses
// those of the files, and stores them when they have proved valid.
func (d *Deployment) becomeClusterWriter(ctx context.Context) error {
	if err := d.chooseShared(ctx); err != nil {
		return err
	}
	d.cfg = withTarget(d.cfg, d.shared.Target)
	d.state.update(func(next *state) { next.keepData = d.shared.Target.KeepData })
	defs, err := d.shared.Target.Definitions()
	if err != nil {
		return diag.BadInput(err)
	}
	if err := d.becomeWriter(ctx, defs); err != nil || d.stored {
		return err
	}
	return d.shared.Write(ctx, d.Control)
}

// chooseShared sets the shared configuration of the start. It refuses settings that are not the cluster's.
func (d *Deployment) chooseShared(ctx context.Context) error {
	stored, err := shared.Read(ctx, d.Control)
	if err != nil {
		return err
	}
	d.stored = stored.Target != nil && !d.options.Adopt
	if !d.stored {
		digest, digestErr := shared.DigestOf(d.cfg)
		files, filesErr := shared.TargetOf(d.cfg)
		d.shared = shared.Config{Target: files, Digest: digest}
		if err := errors.Join(digestErr, filesErr); err != nil {
			return diag.BadInput(err)
		}
		return nil
	}
	d.shared = stored
	if l := d.options.leader; l != nil { // the former leader's last apply may be newer than the node's last look
		l.Settings.SetStored(stored)
	}
	digest, digestErr := shared.DigestLike(d.cfg, stored.Digest)
	if digestErr != nil {
		return diag.BadInput(fmt.Errorf("%w: %w", shared.ErrOtherSettings, digestErr))
	}
	if err := shared.CompareSettings(digest, stored.Digest); err != nil {
		return diag.BadInput(fmt.Errorf("%w; use the files of the leader", err))
	}
	files, err := shared.TargetOf(WithTexts(d.cfg)) // they may have been updated for an apply on another node
	shared.WarnOfFiles(d.log, stored.Target, files, err)
	return nil
}

// withTarget returns a copy of a node's configuration with the tables and the placement of a target.
func withTarget(cfg *config.Config, t *shared.Target) *config.Config {
	next := *cfg
	next.Source.Tables = t.Tables
	if cfg.Cluster != nil {
		section := *cfg.Cluster
		section.Views, next.Cluster = t.Placement, &section
	}
	return &next
}
