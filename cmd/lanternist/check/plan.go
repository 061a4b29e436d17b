package check

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/plan"
)

// Report is the result of a check, as --json prints it.
type Report struct {
	Problems []kind.Problem `json:"problems"`
	Notes    []kind.Problem `json:"notes,omitempty"`         // what will happen in cases that have not occurred yet
	Plan     *plan.Plan     `json:"plan,omitempty"`          // absent if a problem must be solved first
	Against  string         `json:"compared_with,omitempty"` // what the plan is compared with
	SQL      string         `json:"sql,omitempty"`           // with --sql

	Estimate *Estimate `json:"estimate,omitempty"` // absent without a plan, and with --sql

	Views []daemon.Prediction `json:"views,omitzero"`  // with --before
	Saved string              `json:"saved,omitempty"` // the file that --save has written
}

// Values of Report.Against.
const (
	AgainstDaemon = "the running daemon"
	againstRecord = "what the last daemon has left"
	againstNone   = "nothing: no daemon has run yet"
)

// Run examines the configuration, the views, the source and the sinks, and compares them with what is deployed. withSQL
// adds the statements that give a role the least privileges it needs.
func Run(ctx context.Context, file string, withSQL bool) *Report {
	r := &Report{}
	var tables []*row.Schema
	var source *examinedSource
	daemon := &daemonQuery{}
	r.Problems, r.Notes, tables, source = check(ctx, file, daemon)
	if ctx.Err() != nil {
		return r
	}
	var problems []kind.Problem
	r.Plan, r.Against, problems = planFor(ctx, file, daemon, r.Problems, tables)
	r.Problems = append(r.Problems, problems...)
	if withSQL && source != nil {
		r.SQL = source.sql(ctx)
	} else if r.Plan != nil && source != nil {
		r.Estimate = source.estimate(ctx)
		r.Notes = append(r.Notes, recommendUsed(r.Estimate)...)
	}
	return r
}

// planFor returns what would change, unless there is a problem that the daemon would refuse.
func planFor(ctx context.Context, file string, daemon *daemonQuery, problems []kind.Problem, tables []*row.Schema) (*plan.Plan, string, []kind.Problem) {
	for _, p := range problems {
		if !p.Warning && !slices.Contains([]string{"elasticsearch", "redis", "postgres", "http"}, p.Where) {
			return nil, "", []kind.Problem{}
		}
	}
	made, against, err := compare(ctx, file, daemon, tables)
	if err != nil {
		return nil, "", []kind.Problem{{Where: "plan", What: err.Error(), Warning: true}}
	}
	return made, against, []kind.Problem{}
}

func compare(ctx context.Context, file string, running *daemonQuery, tables []*row.Schema) (*plan.Plan, string, error) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	cfg, _, err := remote.Connect(file)
	if err != nil {
		return nil, "", err
	}
	defs, err := daemon.ParseViews(cfg)
	if err != nil {
		return nil, "", err
	}
	types, err := events.LoadContracts(cfg)
	if err != nil {
		return nil, "", err
	}
	declared, err := events.DeclaredFolds(cfg, types, tables)
	if err != nil {
		return nil, "", err
	}
	memory, usable := running.memory(ctx, cfg), slices.Concat(tables, folds.Definitions(declared))
	compiled, err := daemon.CompileViews(cfg, memory.Apply(defs, config.HealingOf(cfg).Follows), usable)
	if err != nil {
		return nil, "", err
	}
	wanted, err := daemon.Describe(ctx, cfg, nil, tables, compiled)
	if err != nil {
		return nil, "", err
	}
	wanted.Respelled = memory.Respelled(compiled, usable)
	wanted.Access, wanted.Searches = callers.Describe(cfg, defs), callers.DescribeSearches(defs)
	deployed, against, err := whatIsDeployed(ctx, cfg, running)
	if err != nil {
		return nil, "", err
	}
	made := plan.New(deployed, wanted, plan.Options{})
	if isOtherNode(cfg, deployed) {
		made.Restart = slices.DeleteFunc(made.Restart, func(s plan.SettingChange) bool { return !shared.MustBeEqual(cfg, s.Name) })
	}
	return made, against, nil
}

// isOtherNode reports whether the deployed settings are those of another node. The leader answers for all nodes.
func isOtherNode(cfg *config.Config, deployed *plan.Deployment) bool {
	return cfg.Cluster != nil && slices.ContainsFunc(deployed.Settings, func(s plan.Setting) bool {
		return s.Name == "cluster.node" && s.Value != cfg.Cluster.Node
	})
}

// whatIsDeployed asks the running daemon. Without one, it reads the record that the last daemon stored.
func whatIsDeployed(ctx context.Context, cfg *config.Config, running *daemonQuery) (deployed *plan.Deployment, against string, err error) {
	deployed, err = running.deployment(ctx, cfg)
	if err == nil {
		return deployed, AgainstDaemon, nil
	}
	if !errors.Is(err, remote.ErrNoDaemon) {
		return nil, "", fmt.Errorf("what is deployed cannot be asked: %w", err)
	}
	if !stores.Exist(cfg) {
		return deployed, againstNone, nil
	}
	store, err := stores.Open(ctx, cfg, stores.Options{})
	if err != nil {
		return nil, "", fmt.Errorf("what is deployed cannot be read: %w", err)
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if deployed, err = daemon.ReadRecord(ctx, store.Control); err != nil {
		return nil, "", err
	}
	if err := daemon.AddStoredObjects(ctx, store.Control, cfg, deployed); err != nil {
		return nil, "", err
	}
	if len(deployed.Tables) == 0 {
		return deployed, againstNone, nil
	}
	return deployed, againstRecord, nil
}
