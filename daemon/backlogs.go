package daemon

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/plan"
)

// addBacklogs adds the backlogs of open and kept objects to what is deployed. It does no I/O.
func addBacklogs(deployed *plan.Deployment, now *state, letters *deadletter.Store) {
	for i := range deployed.Objects {
		described := &deployed.Objects[i]
		o := now.object(described.Name)
		if described.Kept && events.IsConsumer(o.name) {
			described.Backlog.Letters = letters.Count(o.name)
		}
		if o.kept != nil {
			described.Backlog.Messages = o.kept.Messages
		}
		open := o.open
		if described.Kept || open.Backlog == nil {
			continue
		}
		if described.Backlog = open.Backlog(); !events.IsConsumer(described.Name) {
			continue
		}
		c := plan.Consumer{Projector: described.Name, Offset: open.Projector.Status().Offset, Messages: described.Backlog.Messages}
		if strings.HasPrefix(c.Projector, events.RelayPrefix) {
			c.Letters = described.Backlog.Letters
		}
		deployed.Consumers = append(deployed.Consumers, c)
	}
}

// AddStoredObjects completes the record that a daemon has left: it adds the relays and queues that only have a
// checkpoint, and the backlogs of those that cfg does not have.
func AddStoredObjects(ctx context.Context, store control.Store, cfg *config.Config, deployed *plan.Deployment) (err error) {
	if deployed.Objects == nil && len(deployed.Tables) > 0 { // the record does not name objects, so none counts as new
		wanted, _ := describeWanted(cfg) // the plan reports the error
		for _, o := range wanted {
			if !events.IsConsumer(o.Name) {
				deployed.Objects = append(deployed.Objects, plan.Object{Name: o.Name})
			}
		}
	}
	intents, err := readIntents(ctx, store)
	if err != nil {
		return err
	}
	deployed.Consumers, err = events.StoredConsumers(ctx, store, cfg)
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
	err := AddStoredObjects(ctx, h.Control, h.Config, stored)
	wanted, describing := events.ConsumerKind().Describe(h.Config)
	if err = errors.Join(err, describing); err != nil { // it must not prevent the removal of a consumer whose checkpoint is damaged
		h.Logger.Warn("backlogs of removed consumers not known", "error", err)
	}
	for _, warning := range plan.New(stored, &plan.Deployment{Objects: wanted, Consumers: events.WantedConsumers(h.Config)}, plan.Options{}).Warnings {
		h.Logger.Warn("consumer removed", "detail", warning)
	}
}

// keptBacklogs returns the backlogs of removed relays and queues for the status.
func (s *objectSet) keptBacklogs() (all []wire.KeptBacklog) {
	for _, o := range s.host.state.get().objects {
		if o.kept == nil {
			continue
		}
		usable, err := s.host.CanContinue(o.kept.Checkpoint) // the status of the archive has the error
		all = append(all, wire.KeptBacklog{
			Projector: o.name, Offset: o.kept.Checkpoint.Offset, Messages: o.kept.Messages, Expired: err == nil && !usable,
		})
	}
	return all
}
