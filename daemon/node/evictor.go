package node

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/store/cluster"
)

// evictLimit is how long a take-over waits for an eviction in the source or the sink. The fences do not depend on it.
const evictLimit = time.Second

// eventStoreService is the name of events.store.url among the services.
const eventStoreService = "event store"

// evictor ends the Postgres connections of another node, whose open transactions would block a take-over. It is safe for
// concurrent use.
type evictor struct {
	settings *nodeSettings
	reach    *reach
	log      *slog.Logger
	calls    singleflight.Group // the duties of all views may move at once
	// enabled is set when the source is known to be that of the stored nodes. Until then, only their connections to the
	// state are ended.
	enabled atomic.Bool
}

// node ends the connections of a node in the state database, the source, the event store and the Postgres sink.
func (e *evictor) node(ctx context.Context, other cluster.Node) error {
	var others sync.WaitGroup
	defer others.Wait()
	others.Go(func() { e.from(ctx, other, cluster.Source, cluster.AllSessions) })
	others.Go(func() { e.from(ctx, other, sinks.Postgres, cluster.AllSessions) })
	others.Go(func() { e.from(ctx, other, eventStoreService, cluster.AllSessions) })
	if state := e.settings.get().cfg.Journal; state.InPostgres() {
		return e.evict(ctx, other, "state", state.URL, cluster.AllSessions)
	}
	return nil
}

// cutOff ends the connections that other nodes have left in a service since they lost their way to it.
func (e *evictor) cutOff(ctx context.Context, roster cluster.Roster, service string, which cluster.Sessions) {
	self := e.settings.get().cfg.Cluster.Node
	for _, other := range roster.Nodes {
		if other.Name != self && other.Alive && slices.Contains(other.Unreachable, service) {
			e.from(ctx, other, service, which)
		}
	}
}

// from ends the connections of a node in one service, if this node can reach that.
func (e *evictor) from(ctx context.Context, other cluster.Node, service string, which cluster.Sessions) {
	var url config.Secret
	switch cfg := e.settings.get().cfg; {
	case service == cluster.Source:
		url = cfg.Source.URL
	case service == sinks.Postgres && cfg.Postgres != nil:
		url = cfg.Postgres.URL
	case service == eventStoreService && cfg.Events.Store.URL.Reveal() != cfg.Source.URL.Reveal():
		url = cfg.Events.Store.URL
	}
	if _, failing := e.reach.failingSince(service); failing || url.IsZero() || !e.enabled.Load() {
		return
	}
	limited, cancel := context.WithTimeout(ctx, evictLimit)
	defer cancel()
	if err := e.evict(limited, other, service, url, which); err != nil && ctx.Err() == nil {
		e.log.Warn("connections of another node not ended", "other", other.Name, "service", service, "error", err)
	}
}

func (e *evictor) evict(ctx context.Context, other cluster.Node, service string, url config.Secret, which cluster.Sessions) error {
	_, err, _ := e.calls.Do(service+" "+other.Name+" "+string(which), func() (any, error) {
		return nil, cluster.TerminateSessions(ctx, url.Renewable(), cluster.ApplicationName(e.settings.get().cfg.Source.Slot, other.Name), which)
	})
	return err
}
