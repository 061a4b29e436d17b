package check

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/views"
)

// takenNames returns a problem for each view whose name another deployment or program uses in one of its sinks, and
// one for the copies that a dump has brought. It does not compare the owners of projectors for which follows returns
// true. It leaves out sinks that do not answer, which other checks report.
func takenNames(ctx context.Context, cfg *config.Config, compiled []*views.View, follows func(projector string) bool) []kind.Problem {
	if cfg.Postgres != nil && cfg.Postgres.URL.IsZero() || cfg.Redis != nil && cfg.Redis.URL.IsZero() ||
		cfg.Elasticsearch != nil && cfg.Elasticsearch.URL.IsZero() {
		return nil // a problem of the configuration
	}
	var open sinks.Set
	defer open.Close()
	if open.Open(cfg, slog.New(slog.DiscardHandler)) != nil {
		return nil
	}
	c := ownerCheck{follows: follows, names: sync.OnceValues(func() ([]string, error) { return deploymentNames(ctx, cfg) })}
	for _, sink := range open.List() {
		held := slices.DeleteFunc(slices.Clone(compiled), func(v *views.View) bool { return !slices.Contains(open.Names().Of(v), sink.Name) })
		var copies []postgres.Holding
		var err error
		if sink.Name == sinks.Postgres {
			copies, err = c.copies(ctx, open.Postgres())
		}
		if err == nil {
			err = c.checkSink(ctx, sink, held, copies)
		}
		if err != nil {
			return append(c.problems, kind.Problem{Where: "views", What: "the owners of the views in the sinks were not checked: " + err.Error(), Warning: true})
		}
	}
	return c.problems
}

// ownerCheck collects the problems of takenNames.
type ownerCheck struct {
	follows  func(projector string) bool
	names    func() ([]string, error) // of the deployment
	problems []kind.Problem
}

func (c *ownerCheck) copies(ctx context.Context, client *postgres.Client) ([]postgres.Holding, error) {
	if exists, err := client.Exists(ctx); err != nil || !exists {
		return nil, nil //nolint:nilerr // another check reports the sink
	}
	names, err := c.names()
	if err != nil {
		return nil, err
	}
	return client.Copies(ctx, names)
}

// checkObjects warns of harmful changes of a view's tables. Views share some tables, so each warning is added once.
func (c *ownerCheck) checkObjects(ctx context.Context, tables *postgres.Store) {
	changes, _ := tables.CheckObjects(ctx) // another check reports the sink
	for _, what := range changes {
		if !slices.ContainsFunc(c.problems, func(p kind.Problem) bool { return p.What == what }) {
			c.problems = append(c.problems, kind.Problem{Where: "postgres", What: what, Warning: true})
		}
	}
}

// checkSink adds the problems of the views that a sink holds, and that of its copies.
func (c *ownerCheck) checkSink(ctx context.Context, target *sinks.OpenSink, held []*views.View, copies []postgres.Holding) error {
	stopped := false // by a copy
	for _, v := range held {
		store := target.Store(v)
		tables, inPostgres := store.(*postgres.Store)
		if inPostgres {
			c.checkObjects(ctx, tables)
		}
		infos, problem := store.Generations(ctx)
		if inPostgres && problem == nil {
			problem = tables.CheckNames(ctx)
		}
		if problem != nil && !errors.Is(problem, sink.ErrNameTaken) {
			break
		}
		switch live, ok := sinks.LiveGeneration(infos); {
		case problem != nil, !ok, c.follows(v.Name() + "." + target.Name):
		case postgres.Holds(copies, v.Name(), live.Number):
			stopped = true
		default:
			names, err := c.names()
			if err != nil {
				return err
			}
			problem = projectors.Owned(live, v.Name(), target.Name, names)
		}
		if problem != nil {
			c.problems = append(c.problems, kind.Problem{
				Where: "views", What: fmt.Sprintf("view %s in %s: %v", v.Name(), sinks.Titles[target.Name], problem), Fix: sink.Hint(problem),
			})
		}
	}
	if len(copies) > 0 {
		c.problems = append(c.problems, copiesProblem(copies, stopped))
	}
	return nil
}

// copiesProblem describes the copies. It is a warning unless one of them stops a view.
func copiesProblem(copies []postgres.Holding, stopped bool) kind.Problem {
	var names, owners []string
	for _, h := range copies {
		names = append(names, h.View)
		for _, g := range h.Generations {
			owners = append(owners, g.Deployment)
		}
	}
	slices.Sort(owners)
	return kind.Problem{
		Where: "postgres", Code: "views-copied", Warning: !stopped,
		What: fmt.Sprintf("postgres.schema has a copy of documents that deployment %s has written in another database, in the views %s",
			strings.Join(slices.Compact(owners), ", "), strings.Join(names, ", ")),
		Fix: "unless that deployment is to continue here, run this while the daemon is stopped: lanternist remove --copies",
	}
}

// deploymentNames returns the name that the deployment of a configuration has now. Its earlier names follow, unless a
// daemon is running.
func deploymentNames(ctx context.Context, cfg *config.Config) (names []string, err error) {
	source, err := cdc.Look(ctx, capture.SourceConfig(cfg))
	if err != nil {
		return nil, err
	}
	names = []string{identity.Deployment(&identity.Source{SystemID: source.SystemID, Database: source.Database}, cfg.Source.Slot)}
	err = stores.With(ctx, cfg, stores.ControlOnly, func(s *stores.Stores) error {
		record, _, err := identity.Read(ctx, s.Control)
		if record != nil {
			names = append(names, record.Deployments...)
		}
		return err
	})
	if errors.Is(err, control.ErrLocked) || errors.Is(err, stores.ErrNothingStored) {
		return names, nil
	}
	return names, err
}
