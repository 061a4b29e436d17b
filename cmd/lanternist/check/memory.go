package check

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// Memory returns what the names in the files have meant to the daemon. If that cannot be read, the result is empty, and
// the files must fit the database as they are. The plan of a check reports the reason.
func Memory(ctx context.Context, cfg *config.Config) follow.Memory {
	return new(daemonQuery).memory(ctx, cfg)
}

func (q *daemonQuery) memory(ctx context.Context, cfg *config.Config) follow.Memory {
	if q.remembered == nil {
		q.remembered = &follow.Memory{}
		if m, err := q.readMemory(ctx, cfg); err == nil {
			q.remembered = &m
		}
	}
	return *q.remembered
}

func (q *daemonQuery) readMemory(ctx context.Context, cfg *config.Config) (m follow.Memory, err error) {
	deployed, err := q.deployment(ctx, cfg)
	if err == nil && deployed.Names != "" {
		err = json.Unmarshal([]byte(deployed.Names), &m)
	}
	if !errors.Is(err, remote.ErrNoDaemon) || !stores.Exist(cfg) {
		return m, err
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	open, err := stores.Open(ctx, cfg, stores.Options{})
	if err != nil {
		return m, err
	}
	m, err = follow.ReadMemory(ctx, open.Control, cfg)
	return m, errors.Join(err, open.Close())
}

// currentTables returns the names of the tables that the daemon captures, and where source.tables differs from them.
func currentTables(ctx context.Context, cfg *config.Config, daemon *daemonQuery, source cdc.Config) (names []string, warnings []kind.Problem) {
	if !config.HealingOf(cfg).Follows || len(daemon.memory(ctx, cfg).Tables) == 0 {
		return source.Tables, nil
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	names, differences, _ := daemon.memory(ctx, cfg).Tables.Read(ctx, source, source.Tables) // lookAtSource reports an error
	for _, d := range differences {
		warnings = append(warnings, kind.Problem{Where: "source", What: d.What, Fix: d.Fix, Warning: true})
	}
	return names, warnings
}

// currentOutboxes returns the configuration with the outboxes that the daemon reads, and what migrations have changed.
func currentOutboxes(ctx context.Context, cfg *config.Config, daemon *daemonQuery, catalog []*row.Schema) (_ *config.Config, warnings []kind.Problem) {
	if len(catalog) == 0 {
		return cfg, nil
	}
	current, differences := daemon.memory(ctx, cfg).Outboxes.Current(cfg, catalog)
	for _, d := range differences {
		warnings = append(warnings, kind.Problem{Where: "events", What: d.What, Fix: d.Fix, Warning: true})
	}
	return current, warnings
}

// viewDifferences warns of each name in a view that the database no longer has.
func viewDifferences(compiled []*views.View, catalog []*row.Schema) (warnings []kind.Problem) {
	latest := map[uint32]*row.Schema{}
	for _, s := range catalog {
		latest[s.OID] = s
	}
	for _, v := range compiled {
		for _, d := range v.Differences(latest) {
			warnings = append(warnings, kind.Problem{Where: "views", What: d.Error(), Warning: true})
		}
	}
	return warnings
}
