package node

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster"
)

const (
	probeEvery = 500 * time.Millisecond
	probeLimit = 1500 * time.Millisecond
)

// reach finds out which of the source and the sinks a node can reach. It has connections of its own, so both roles
// measure the same. It is safe for concurrent use.
type reach struct {
	settings *nodeSettings
	log      *slog.Logger
	sinks    sinks.Set

	mu      sync.Mutex
	failing map[string]time.Time // by cluster.Source or the name of a sink: the start of the first failed probe
}

// open opens the configured sinks that are not open. Only one goroutine may call it.
func (r *reach) open() error { return r.sinks.Open(r.settings.get().cfg, daemon.Quiet) }

// run probes until ctx ends.
func (r *reach) run(ctx context.Context) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	for name := range sinks.Titles {
		probes.Go(func() {
			r.watch(ctx, name, func(ctx context.Context) error {
				if sink := r.sinks.Find(name); sink != nil {
					return sink.Ping(ctx)
				}
				return nil
			})
		})
	}
	source := sourceProbe{cfg: capture.SourceConfig(r.settings.get().cfg)}
	defer source.close(ctx)
	r.watch(ctx, cluster.Source, source.ping)
	return context.Cause(ctx)
}

func (r *reach) watch(ctx context.Context, name string, ping func(context.Context) error) {
	for {
		began := time.Now()
		limited, cancel := context.WithTimeout(ctx, probeLimit)
		err := ping(limited)
		if err != nil && limited.Err() == nil { // the server may only have ended one connection
			err = ping(limited)
		}
		if cancel(); ctx.Err() != nil {
			return
		}
		if r.record(name, began, err); backoff.Sleep(ctx, probeEvery) != nil {
			return
		}
	}
}

func (r *reach) record(name string, began time.Time, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch _, failed := r.failing[name]; {
	case err != nil && !failed:
		if r.failing == nil {
			r.failing = map[string]time.Time{}
		}
		r.failing[name] = began
		r.log.Warn("service not reached", "service", name, "error", err)
	case err == nil && failed:
		delete(r.failing, name)
		r.log.Info("service reached again", "service", name)
	}
}

// unreachable returns the services whose last probe has failed, in order.
func (r *reach) unreachable() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.failing))
}

// failingSince returns since when all probes of a service have failed. It reports false if the last one has succeeded.
func (r *reach) failingSince(name string) (time.Time, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	since, failed := r.failing[name]
	return since, failed
}

// misses reports whether a node cannot reach one of some services that this node can reach.
func (r *reach) misses(other cluster.Node, services []string) bool {
	return slices.ContainsFunc(services, func(name string) bool {
		_, failed := r.failingSince(name)
		return !failed && slices.Contains(other.Unreachable, name)
	})
}

// sourceProbe pings the source through one connection.
type sourceProbe struct {
	cfg  cdc.Config
	conn *pgx.Conn // may be nil
}

func (p *sourceProbe) ping(ctx context.Context) (err error) {
	if p.conn != nil {
		if err = p.conn.Ping(ctx); err != nil {
			p.close(ctx)
		}
		return err
	}
	p.conn, err = cdc.Connect(ctx, p.cfg)
	return err
}

func (p *sourceProbe) close(ctx context.Context) {
	if p.conn != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeEvery)
		defer cancel()
		_ = p.conn.Close(ctx) // the socket is closed in any case
		p.conn = nil
	}
}
