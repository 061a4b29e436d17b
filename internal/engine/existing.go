package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/consumers"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/existing"
	"github.com/lanternist/lanternist/internal/queue"
	"github.com/lanternist/lanternist/internal/relay"
	"github.com/lanternist/lanternist/projectors/stream"
	"github.com/lanternist/lanternist/row"
)

// fromExisting is the value of from with which a new consumer gets the existing rows.
const fromExisting = "existing"

// existingKind is opened before relays and queues: the request of a new consumer must be stored before its checkpoint.
func existingKind() kind { return kind{open: openExisting} }

// openExisting opens the sender of existing rows for each relay and queue.
func openExisting(ctx context.Context, h *host) (s service, err error) {
	var senders httpapi.ExistingRows
	var names []string
	h.existing = map[string]stream.ExistingRows{}
	for _, name := range slices.Sorted(maps.Keys(h.cfg.Events.Consumers)) {
		c := h.cfg.Events.Consumers[name]
		if c.To == nil && c.Queue == nil {
			continue
		}
		projector := relayPrefix + name
		if c.Queue != nil {
			projector = queue.Prefix + name
		}
		sender, err := h.openSender(ctx, name, projector, &c)
		if err != nil {
			return s, err
		}
		h.existing[projector], senders, names = sender, append(senders, sender), append(names, projector)
	}
	s.expose = func(parts *httpapi.Parts) error {
		parts.ExistingRows = senders
		return nil
	}
	return s, existing.ForgetOthers(ctx, h.Control, names)
}

// openSender opens the sender of a consumer, and starts it if the consumer is new and begins with existing rows.
func (h *host) openSender(ctx context.Context, name, projector string, c *config.Consumer) (*existing.Sender, error) {
	selection, err := existingSelection(c)
	if err != nil {
		return nil, err
	}
	tables := func() []existing.Table {
		now := h.state.get().tables
		return existingTables(h.cfg, now.captured(), now.problems)
	}
	sender, err := existing.Open(ctx, existing.Config{Consumer: name, Projector: projector, Selection: selection},
		existing.Parts{Mirror: h.Mirror, Journal: h.Journal, Control: h.Control, Tables: tables}, h.log)
	if err != nil || c.From != fromExisting {
		return sender, err
	}
	_, begun, err := stream.LoadCheckpoint(ctx, h.Control, projector)
	if _, requested := sender.Status(); err != nil || requested {
		return sender, err
	}
	if begun {
		h.log.Warn("from: existing applies only to a new consumer", "projector", projector, "hint", "lanternist existing-rows send "+name)
		return sender, nil
	}
	err = sender.Start(ctx, nil)
	if _, refused := errors.AsType[*existing.RefusedError](err); refused {
		err = badinput.Mark(fromExistingError(name, err))
	}
	return sender, err
}

// existingSelection returns the selection of tables for a consumer's existing rows.
func existingSelection(c *config.Consumer) (existing.Selection, error) {
	types := map[string]int{} // without versions, which need the contracts
	for name := range c.Types {
		types[name] = 0
	}
	set, err := consumers.New(map[string]consumers.Config{"": {Types: types}}, nil)
	if err != nil {
		return existing.Selection{}, err
	}
	consumer, err := set.Get("")
	return existing.Selection{Wants: consumer.Wants, OnlyOutbox: c.To != nil && presetOf(c.To) == relay.Debezium}, err
}

// existingTables describes captured tables. problems has those that are not followed, by name.
func existingTables(cfg *config.Config, captured []*row.Schema, problems map[string]string) []existing.Table {
	tables := make([]existing.Table, len(captured))
	for i, s := range captured {
		name := s.QualifiedName()
		outbox := name == "lanternist.outbox" || slices.ContainsFunc(cfg.Events.Outbox, func(o config.Outbox) bool { return o.Table == name })
		tables[i] = existing.Table{Schema: s, Problem: problems[name], HasEvents: outbox || name == domain.EventStoreTable}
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
			_, err = selection.Choose(existingTables(cfg, captured, nil), nil)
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
