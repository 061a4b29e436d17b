package check

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/dev"
	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/views/plan"
)

// daemonQuery asks the running daemon what is deployed. It sends one request, so all parts of a check see the same
// answer. The zero value is ready for use.
type daemonQuery struct {
	asked    bool
	deployed plan.Deployment
	err      error

	remembered *follow.Memory // nil until it was read
}

// deployment returns what the daemon has deployed. The error wraps remote.ErrNoDaemon if none is running.
func (q *daemonQuery) deployment(ctx context.Context, cfg *config.Config) (*plan.Deployment, error) {
	if !q.asked {
		q.asked, q.err = true, q.ask(ctx, cfg)
	}
	return &q.deployed, q.err
}

func (q *daemonQuery) ask(ctx context.Context, cfg *config.Config) error {
	client, err := remote.NewClient(cfg)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	err = client.Get(ctx, "/v1/deployment", nil, &q.deployed)
	if slices.ContainsFunc(q.deployed.Settings, func(s plan.Setting) bool { return s.Name == "source.slot" && dev.IsName(s.Value) }) {
		q.deployed = plan.Deployment{} // a check is for `lanternist run`, which shares no state with `lanternist dev`
		return remote.ErrNoDaemon
	}
	return err
}

// exclusions returns the entries of source.exclude_columns that the daemon has in force, if it answers.
func (q *daemonQuery) exclusions(ctx context.Context, cfg *config.Config) (entries []string) {
	deployed, err := q.deployment(ctx, cfg)
	if err != nil {
		return nil
	}
	for _, s := range deployed.Settings {
		if strings.HasPrefix(s.Name, "source.exclude_columns[") {
			entries = append(entries, s.Value)
		}
	}
	return entries
}
