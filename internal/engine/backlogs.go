package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/internal/queue"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/projectors/stream"
)

// wantedConsumers returns the relays and queues of a configuration.
func wantedConsumers(cfg *config.Config) (all []plan.Consumer) {
	for _, name := range slices.Sorted(slices.Values(slices.Concat(relayNames(cfg), queueNames(cfg)))) {
		all = append(all, plan.Consumer{Projector: name})
	}
	return all
}

// runningConsumers returns the relays and queues of the daemon. It does no I/O.
func (list services) runningConsumers() (all []plan.Consumer) {
	for _, s := range list {
		for _, p := range s.projectors {
			status := p.Status()
			c := plan.Consumer{Projector: status.Projector, Offset: status.Offset}
			if q, ok := p.(queueProjector); ok {
				stats := q.queue.Stats()
				c.Messages = stats.Waiting + stats.Leased + stats.Held
			} else {
				c.Letters = status.Parked
			}
			if isConsumer(c.Projector) {
				all = append(all, c)
			}
		}
	}
	return all
}

func isConsumer(projector string) bool {
	return strings.HasPrefix(projector, relayPrefix) || strings.HasPrefix(projector, queue.Prefix)
}

// StoredConsumers returns the relays and queues that have a checkpoint in the control store. Those that cfg still
// has keep their backlogs, so it returns only their names.
func StoredConsumers(ctx context.Context, store control.Store, cfg *config.Config) (all []plan.Consumer, err error) {
	err = control.ListKeys(ctx, store, streamCheckpoints, func(key string) error {
		if name := strings.TrimPrefix(key, streamCheckpoints); isConsumer(name) {
			all = append(all, plan.Consumer{Projector: name})
		}
		return nil
	})
	wanted := wantedConsumers(cfg)
	for i := 0; i < len(all) && err == nil; i++ {
		c := &all[i]
		if slices.Contains(wanted, *c) {
			continue
		}
		var cp stream.Checkpoint
		cp, _, err = stream.LoadCheckpoint(ctx, store, c.Projector)
		c.Offset = cp.Offset
		if name, ok := strings.CutPrefix(c.Projector, queue.Prefix); ok && err == nil {
			c.Messages, err = queue.Count(ctx, store, name)
		} else if err == nil {
			c.Letters, err = deadletter.CountStored(ctx, store, c.Projector)
		}
	}
	return all, err
}

// warnOfConsumers logs which backlogs this start drops, and which types of consumers probably match no event.
func (h *host) warnOfConsumers(ctx context.Context) {
	stored, err := StoredConsumers(ctx, h.Control, h.cfg)
	if err != nil { // it must not prevent the removal of a consumer whose checkpoint is damaged
		h.log.Warn("backlogs of removed consumers not known", "error", err)
	}
	for _, warning := range plan.LostBacklogs(stored, wantedConsumers(h.cfg)) {
		h.log.Warn("consumer removed", "detail", warning)
	}
	for _, p := range CheckEventNames(h.cfg, h.contracts, h.tablesNow()) {
		h.log.Warn("event type not known", "detail", p.What)
	}
}
