package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/views/plan"
)

// originsTimeout is how long an apply waits for the other nodes to read their http.cors.
const originsTimeout = 5 * time.Second

// SpreadOrigins implements daemon.Peers. Nodes may differ in http.cors, so it is not stored.
func (l *leadership) SpreadOrigins(ctx context.Context, p *plan.Plan) {
	changed := slices.ContainsFunc(p.Access, func(c plan.ObjectChange) bool { return c.Name == callers.OriginsObject })
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), originsTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, other := range l.member.Roster().Nodes {
		if other.Name == l.name || !changed && other.Name != front.Origin(ctx) {
			continue
		}
		calls.Go(func() {
			if err := l.peers.call(ctx, other.Name, routeOrigins, struct{}{}, nil); err != nil {
				l.log.Warn("a node keeps its http.cors", "peer", other.Name, "error", err, "fix", "run lanternist apply on that node")
			}
		})
	}
	calls.Wait()
}

// reloadOrigins puts the http.cors of the node's file in force.
func (n *node) reloadOrigins(context.Context, struct{}) (struct{}, error) {
	cfg, err := config.Reload(n.settings.get().cfg.File)
	if err == nil {
		n.engine.Access().SetOrigins(cfg.HTTP.CORS)
	}
	return struct{}{}, err
}
