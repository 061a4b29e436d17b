package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// checkFirstStart returns errors that would end a first start after it has created the replication slot. They are found
// before, because Postgres retains WAL for a slot that no daemon reads.
func checkFirstStart(ctx context.Context, d *Deployment, defs []*views.Definition, tables []*row.Schema) error {
	cfg := d.cfg
	declared, err := events.DeclaredFolds(cfg, d.contracts, tables)
	if err != nil {
		return err
	}
	usable := slices.Concat(tables, folds.Definitions(declared))
	compiled, err := CompileViews(cfg, follow.Memory{}.Apply(defs, config.HealingOf(cfg).Follows), usable)
	if err != nil {
		return err
	}
	refused := errors.Join(Refusals(cfg, tables), callers.CheckCredential(cfg, defs, d.options.slot != nil))
	for _, problem := range callers.RefusedRules(compiled) {
		refused = errors.Join(refused, errors.New(problem))
	}
	var open sinks.Set
	return errors.Join(refused, CheckOverrides(cfg, compiled), callers.CheckClaims(cfg, compiled), CheckPrivacy(cfg, usable, nil), processes.CheckStore(ctx, cfg), open.Open(cfg, Quiet), open.Close())
}

// explainSlot adds to the error of a first start that its slot stays. The slot is not dropped, because the next start
// continues with it, and the changes since its creation may be the first events of a consumer.
func (d *Deployment) explainSlot(ctx context.Context, err error) error {
	if !d.isFirst || d.options.slot != nil || ctx.Err() != nil || errors.Is(err, capture.ErrResumable) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	if source, unknown := cdc.Look(ctx, capture.SourceConfig(d.cfg)); unknown == nil && source.Slot == nil {
		return err
	}
	return fmt.Errorf("%w\nPostgres retains WAL for the replication slot %s until the next start; %s", err, d.cfg.Source.Slot, removeHint(d.cfg))
}
