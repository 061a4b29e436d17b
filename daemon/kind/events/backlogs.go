package events

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/plan"
)

// WantedConsumers returns the relays and queues of a configuration.
func WantedConsumers(cfg *config.Config) (all []plan.Consumer) {
	for _, name := range slices.Sorted(slices.Values(slices.Concat(relayNames(cfg), queueNames(cfg)))) {
		all = append(all, plan.Consumer{Projector: name})
	}
	return all
}

// IsConsumer reports whether a projector is a relay or a queue.
func IsConsumer(projector string) bool {
	return strings.HasPrefix(projector, RelayPrefix) || strings.HasPrefix(projector, queue.Prefix)
}

// StoredConsumers returns the relays and queues that have a checkpoint in the control store. Those that cfg still
// has keep their backlogs, so it returns only their names.
func StoredConsumers(ctx context.Context, store control.Store, cfg *config.Config) (all []plan.Consumer, err error) {
	err = control.ListKeys(ctx, store, kind.StreamCheckpoints, func(key string) error {
		if name := strings.TrimPrefix(key, kind.StreamCheckpoints); IsConsumer(name) {
			all = append(all, plan.Consumer{Projector: name})
		}
		return nil
	})
	wanted := WantedConsumers(cfg)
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
