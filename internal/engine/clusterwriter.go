package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/engine/shared"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// ErrOtherSettings means that the digest of a node's settings is not the stored one.
var ErrOtherSettings = errors.New("settings differ from those of the cluster")

// CompareSettings returns an error that names the sections in which a node differs from the cluster, or nil.
func CompareSettings(own, stored shared.Digest) error {
	sections := stored.Differences(own)
	if stored == nil || len(sections) == 0 || sabotage.Off(sabotage.DigestCheck) {
		return nil
	}
	return fmt.Errorf("%w in %s", ErrOtherSettings, strings.Join(sections, ", "))
}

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
		return badinput.Mark(err)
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
	digest, digestErr := shared.DigestOf(d.cfg)
	files, filesErr := shared.TargetOf(d.cfg)
	if !d.stored {
		d.shared = shared.Config{Target: files, Digest: digest}
		if err := errors.Join(digestErr, filesErr); err != nil {
			return badinput.Mark(err)
		}
		return nil
	}
	d.shared = stored
	if l := d.options.leader; l != nil { // the former leader's last apply may be newer than the node's last look
		l.Settings.SetStored(stored)
	}
	if digestErr != nil {
		return badinput.Mark(fmt.Errorf("%w: %w", ErrOtherSettings, digestErr))
	}
	if err := CompareSettings(digest, stored.Digest); err != nil {
		return badinput.Mark(fmt.Errorf("%w; use the files of the leader", err))
	}
	WarnOfFiles(d.log, stored.Target, files, filesErr)
	return nil
}

// WarnOfFiles logs how the files of a node differ from the stored target. err is the error of reading them.
func WarnOfFiles(log *slog.Logger, stored, files *shared.Target, err error) {
	if err != nil {
		log.Warn("view files not read; the cluster uses the stored views", "error", err)
	} else if names := stored.Differences(files); len(names) > 0 {
		log.Warn("files differ from the stored tables and views, which the cluster uses", "differences", strings.Join(names, ", "),
			"fix", "update the files, or put them in force on this node: lanternist apply")
	}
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
