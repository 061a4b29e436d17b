package engine

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/internal/engine/capture"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// CheckOwners returns a problem for each view whose name another deployment uses in one of its sinks. It leaves out
// the projectors for which follows returns true, and sinks that do not answer, which other checks report.
func CheckOwners(ctx context.Context, cfg *config.Config, compiled []*views.View, follows func(projector string) bool) (problems []kind.Problem) {
	if cfg.Postgres != nil && cfg.Postgres.URL.IsZero() || cfg.Redis != nil && cfg.Redis.URL.IsZero() ||
		cfg.Elasticsearch != nil && cfg.Elasticsearch.URL.IsZero() {
		return nil // a problem of the configuration
	}
	var open sinks.Set
	defer open.Close()
	if open.Open(cfg, Quiet) != nil {
		return nil
	}
	var names []string
	failed := map[string]bool{} // by sink
	for _, v := range compiled {
		for _, sink := range open.Names().Of(v) {
			if failed[sink] {
				continue
			}
			infos, err := open.Find(sink).Store(v).Generations(ctx)
			failed[sink] = err != nil
			live, ok := sinks.LiveGeneration(infos)
			if err != nil || !ok || follows(v.Name()+"."+sink) {
				continue
			}
			if names == nil {
				if names, err = deploymentNames(ctx, cfg); err != nil {
					return []kind.Problem{{Where: "views", What: "the owners of the views in the sinks were not checked: " + err.Error(), Warning: true}}
				}
			}
			if err := projectors.Owned(live, v.Name(), sink, names); err != nil {
				problems = append(problems, kind.Problem{
					Where: "views", What: fmt.Sprintf("view %s in %s: %v", v.Name(), sinks.Titles[sink], err), Fix: projectors.Hint(err),
				})
			}
		}
	}
	return problems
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
