package events

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// Values of a consumer's from.
const (
	fromExisting  = "existing"
	fromBeginning = "beginning"
)

// openSender opens the sender of a consumer, and starts it if the consumer is new and begins with existing rows. A
// changed consumer keeps its sender, so that no request is lost.
func (c *consumerObjects) openSender(ctx context.Context, spec *consumerSpec) (*consumers.Sender, error) {
	selection, err := existingSelection(&spec.Consumer)
	if err != nil {
		return nil, err
	}
	if l := c.ledgerOf(spec); l != nil {
		selection.Ledger = l.name.QualifiedName()
		if selection.Filter, err = filterText(&spec.Consumer); err != nil {
			return nil, err
		}
	}
	sender := spec.previousParts().sender
	if sender != nil {
		sender.Select(selection)
	} else {
		tables := func() []consumers.Table {
			now := c.State()
			current, _ := follow.OutboxesOf(c.ConfigInForce(), c.Registry).Current(c.ConfigInForce(), now.CapturedTables())
			all := existingTables(current, now.CapturedTables())
			for i := range all {
				s := all[i].Schema
				all[i].Problem, all[i].Schema, all[i].Secrets = now.TableProblem(s), c.Withholding.InEvents(s), c.Withholding.Secrets(s)
			}
			return append(all, c.ledgers.uncaptured(now)...)
		}
		sender, err = consumers.OpenSender(ctx, consumers.SenderConfig{Consumer: spec.name, Projector: spec.projector, Selection: selection},
			consumers.SenderParts{Mirror: c.Mirror, Journal: c.Journal, Control: c.Control, Tables: tables}, c.Logger)
	}
	if err != nil {
		return nil, err
	}
	if spec.View != "" {
		return sender, c.requestDocuments(ctx, spec, sender)
	}
	return sender, c.requestFirst(ctx, spec, sender)
}

// requestFirst requests what a new consumer gets beside the journal: existing rows, or the history of the event store.
func (c *consumerObjects) requestFirst(ctx context.Context, spec *consumerSpec, sender *consumers.Sender) error {
	_, begun, err := c.checkpoint(ctx, spec.projector)
	if _, requested := sender.Status(); err != nil || requested {
		return err
	}
	switch store := StoreTable(c.State().CapturedTables()); {
	case spec.From == fromBeginning && !begun && store != nil:
		return sender.StartHistory(ctx, store)
	case spec.From != fromExisting:
		return nil
	case begun:
		c.Logger.Warn("from: existing applies only to a new consumer", "projector", spec.projector, "hint", "lanternist existing-rows send "+spec.name)
		return nil
	}
	err = sender.Start(ctx, nil)
	if _, refused := errors.AsType[*consumers.RefusedError](err); refused {
		err = diag.BadInput(fromExistingError(spec.name, err))
	}
	return err
}

// existingSelection returns the selection of tables for a consumer's existing rows.
func existingSelection(c *config.Consumer) (consumers.Selection, error) {
	types := map[string]int{} // without versions, which need the contracts
	for name := range c.Types {
		types[name] = 0
	}
	set, err := consumers.New(map[string]consumers.Config{"": {Types: types}}, nil)
	if err != nil {
		return consumers.Selection{}, err
	}
	consumer, err := set.Get("")
	return consumers.Selection{Wants: consumer.Wants, OnlyOutbox: c.To != nil && presetOf(c.To) == relay.Debezium}, err
}

// existingTables describes captured tables. problems has those that are not followed, by name.
func existingTables(cfg *config.Config, captured []*row.Schema) []consumers.Table {
	tables := make([]consumers.Table, len(captured))
	for i, s := range captured {
		name := s.QualifiedName()
		outbox := name == "lanternist.outbox" || slices.ContainsFunc(cfg.Events.Outbox, func(o config.Outbox) bool { return o.Table == name })
		tables[i] = consumers.Table{Schema: s, HasEvents: outbox || name == envelopes.EventStoreTable}
	}
	return tables
}

// checkFromExisting returns an error for each consumer that begins with existing rows and would get none.
func checkFromExisting(cfg *config.Config, captured []*row.Schema) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c := cfg.Events.Consumers[name]
		if c.From != fromExisting {
			continue
		}
		selection, err := existingSelection(&c)
		if err == nil {
			_, err = selection.Choose(existingTables(cfg, captured), nil)
		}
		if err != nil {
			errs = append(errs, fromExistingError(name, err))
		}
	}
	return errors.Join(errs...)
}

func fromExistingError(consumer string, err error) error {
	return fmt.Errorf("events.consumers.%s.from is existing, but %w", consumer, err)
}
