package engine

import (
	"context"
	"errors"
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

// addBacklogs adds the backlogs of open and kept objects to what is deployed. It does no I/O.
func addBacklogs(deployed *plan.Deployment, now *state) {
	for i := range deployed.Objects {
		described := &deployed.Objects[i]
		o := now.object(described.Name)
		if described.Kept && isConsumer(o.name) {
			described.Backlog.Letters = o.kind.set.host.Letters.Count(o.name)
		}
		if o.kept != nil {
			described.Backlog.Messages = o.kept.messages
		}
		open := o.open
		if described.Kept || open.backlog == nil {
			continue
		}
		if described.Backlog = open.backlog(); !isConsumer(described.Name) {
			continue
		}
		c := plan.Consumer{Projector: described.Name, Offset: open.projector.Status().Offset, Messages: described.Backlog.Messages}
		if strings.HasPrefix(c.Projector, relayPrefix) {
			c.Letters = described.Backlog.Letters
		}
		deployed.Consumers = append(deployed.Consumers, c)
	}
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

// AddStoredObjects completes the record that a daemon has left: it adds the relays and queues that only have a
// checkpoint, and the backlogs of those that cfg does not have.
func AddStoredObjects(ctx context.Context, store control.Store, cfg *config.Config, deployed *plan.Deployment) (err error) {
	if deployed.Objects == nil && len(deployed.Tables) > 0 { // the record does not name objects, so none counts as new
		wanted, _ := describeWanted(cfg) // the plan reports the error
		for _, o := range wanted {
			if !isConsumer(o.Name) {
				deployed.Objects = append(deployed.Objects, plan.Object{Name: o.Name})
			}
		}
	}
	intents, err := readIntents(ctx, store)
	if err != nil {
		return err
	}
	deployed.Consumers, err = StoredConsumers(ctx, store, cfg)
	for _, c := range deployed.Consumers {
		i := slices.IndexFunc(deployed.Objects, func(o plan.Object) bool { return o.Name == c.Projector })
		if i < 0 {
			i, deployed.Objects = len(deployed.Objects), append(deployed.Objects, plan.Object{Name: c.Projector})
		}
		o := &deployed.Objects[i]
		o.Backlog, o.Kept = plan.Backlog{Messages: c.Messages, Letters: c.Letters}, intents[c.Projector].Keep
		if c.Messages > 0 && err == nil {
			o.Backlog.Letters, err = deadletter.CountStored(ctx, store, c.Projector)
		}
	}
	return err
}

// warnOfConsumers logs which consumers this start removes.
func (h *host) warnOfConsumers(ctx context.Context) {
	stored := &plan.Deployment{}
	err := AddStoredObjects(ctx, h.Control, h.cfg, stored)
	wanted, describing := describeConsumers(h.cfg)
	if err = errors.Join(err, describing); err != nil { // it must not prevent the removal of a consumer whose checkpoint is damaged
		h.log.Warn("backlogs of removed consumers not known", "error", err)
	}
	for _, warning := range plan.New(stored, &plan.Deployment{Objects: wanted, Consumers: wantedConsumers(h.cfg)}, plan.Options{}).Warnings {
		h.log.Warn("consumer removed", "detail", warning)
	}
}
