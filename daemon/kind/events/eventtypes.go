package events

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/migrations"
)

// WritableTypes returns the event types that the configuration in file allows to be written; none means every type.
// known is false without a configuration, for example when only a database's URL is given.
func WritableTypes(file string) (types []string, known bool, err error) {
	cfg, _ := config.Load(file) // callers that need more of it report its problems
	if cfg == nil {
		return nil, false, nil
	}
	types, err = strictTypes(cfg)
	return types, err == nil, err
}

// strictTypes returns the declared event types if others are to be refused, and otherwise none.
func strictTypes(cfg *config.Config) ([]string, error) {
	if !cfg.Events.Contracts.Strict {
		return nil, nil
	}
	registry, err := LoadContracts(cfg)
	if err != nil {
		return nil, err
	}
	var types []string
	for _, t := range registry.Types() {
		types = append(types, t.Name)
	}
	if len(types) == 0 {
		return nil, fmt.Errorf("events.contracts.strict: %s declares no event type, so every event would be refused", cfg.Events.Contracts.Dir)
	}
	if len(cfg.Events.Processes) > 0 {
		types = slices.Compact(slices.Sorted(slices.Values(append(types, process.OwnTypes()...))))
	}
	return types, nil
}

// checkEventTypes checks whether the database refuses the event types that the configuration refuses.
func checkEventTypes(ctx context.Context, cfg *config.Config) []kind.Problem {
	types, err := strictTypes(cfg)
	if err != nil || len(types) == 0 {
		return nil // the check of the contracts reports the error
	}
	conn, err := cdc.Connect(ctx, capture.SourceConfig(cfg))
	if err != nil {
		return nil // a source that cannot be reached is reported with the source
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if set, err := migrations.EventTypes(ctx, conn); err == nil && slices.Equal(set, types) {
		return nil
	}
	return []kind.Problem{{
		Where: "event store", What: "events.contracts.strict is set, but the database allows other event types than those declared now",
		Fix: "lanternist migrations apply", Warning: true,
	}}
}
