package demo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
)

// MaxNodes is the largest cluster of a demo. All nodes run on one machine.
const MaxNodes = 5

// askEvery is the pause between two requests that wait for the cluster.
const askEvery = 250 * time.Millisecond

// cluster is a deployment of several daemons behind a load balancer. The demo knows it only through the API.
type cluster struct {
	*demonstration
	pidFile string
	stop    func() error // ends the nodes; may be called again

	mu      sync.Mutex
	leader  string
	status  wire.Status // the last one of a leader
	events  float64     // the sum of the leaders' rates
	sampled time.Time   // of the last rate
	written uint64      // documents of former leaders
}

// leaderFile returns the file that has the process id of a cluster's leader.
func (c *demonstration) leaderFile() string {
	return filepath.Join(filepath.Dir(c.cfg.File), "leader.pid")
}

// runCluster runs the nodes during the demonstration.
func (c *demonstration) runCluster(ctx context.Context, perform func(context.Context, deployment) error) (err error) {
	var addresses []string
	for _, n := range c.nodes {
		addresses = append(addresses, n.address)
	}
	stopBalancer, err := startBalancer(ctx, c.Listen, addresses)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stopBalancer()) }()
	performing, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	running, cancel := context.WithCancel(performing)
	var g errgroup.Group
	start := func(part func() error) {
		g.Go(func() error {
			err := part()
			if err != nil {
				fail(err)
			}
			return err
		})
	}
	d := &cluster{demonstration: c, pidFile: c.leaderFile(), stop: func() error {
		cancel()
		return g.Wait()
	}}
	start(func() error { return d.watch(running) })
	for _, n := range c.nodes {
		start(func() error { return d.supervise(running, n) })
	}
	err = perform(performing, d)
	if failed := d.stop(); failed != nil {
		return failed // it has interrupted perform
	}
	return err
}

// client returns a client of the load balancer.
func (c *cluster) client() (*remote.Client, error) {
	return remote.NewClient(&config.Config{HTTP: config.HTTP{Listen: c.Listen}})
}

// isSteady reports whether all views are built, and all their projectors have reached a position.
func isSteady(s *wire.Status, lsn pglogrepl.LSN) bool {
	return s.Ready && !slices.ContainsFunc(s.Projectors, func(p wire.ProjectorStatus) bool {
		at, err := pglogrepl.ParseLSN(p.LSN)
		return p.View != "" && (p.State != projectors.StateRunning || p.Build != nil || err != nil || at < lsn)
	})
}

// await blocks until the leader's status fulfils a condition. It returns an error if a projector of a view has stopped.
func (c *cluster) await(ctx context.Context, done func(*wire.Status) bool) (*wire.Status, error) {
	client, err := c.client()
	if err != nil {
		return nil, err
	}
	for backoff.Sleep(ctx, askEvery) == nil {
		s := &wire.Status{}
		if client.Send(ctx, http.MethodGet, "/v1/status", s) != nil {
			continue // a node is starting, or was killed
		}
		for _, p := range s.Projectors {
			if p.View != "" && p.State == projectors.StateStopped && s.Cluster != nil && s.Cluster.Leader == s.Cluster.Node {
				return nil, fmt.Errorf("projector %s stopped: %s", p.Projector, p.Error)
			}
		}
		if done(s) {
			return s, c.note(s, nil)
		}
	}
	return nil, context.Cause(ctx)
}

// awaitViews also waits until every node can take over.
func (c *cluster) awaitViews(ctx context.Context) (rows int64, err error) {
	c.say("Starting %d nodes, which load the tables …", len(c.nodes))
	_, err = c.await(ctx, func(s *wire.Status) bool {
		rows = max(rows, s.Load.Rows)
		return isSteady(s, 0) && len(s.Cluster.Nodes) == len(c.nodes) &&
			!slices.ContainsFunc(s.Cluster.Nodes, func(n wire.NodeStatus) bool { return !n.Ready })
	})
	return rows, err
}

// apply repeats the change if the leader is replaced before its end.
func (c *cluster) apply(ctx context.Context) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	for backoff.Sleep(ctx, askEvery) == nil {
		var change struct{ State, Error string }
		err := client.Send(ctx, http.MethodPost, "/v1/apply", &change)
		if answer, ok := errors.AsType[*remote.AnswerError](err); ok && answer.Status == http.StatusUnprocessableEntity {
			return err
		}
		for err == nil && change.State == string(wire.JobRunning) && backoff.Sleep(ctx, askEvery) == nil {
			err = client.Send(ctx, http.MethodGet, "/v1/apply", &change)
		}
		switch {
		case err == nil && change.State == string(wire.JobDone):
			return nil
		case err == nil && change.State == string(wire.JobFailed):
			return errors.New(change.Error)
		}
	}
	return context.Cause(ctx)
}

// finish stops the nodes, and reads the sinks and the journal itself.
func (c *cluster) finish(ctx context.Context, lsn pglogrepl.LSN, compare func([]daemon.Documents) (shop.Comparison, error)) (s *Summary, err error) {
	if _, err := c.await(ctx, func(s *wire.Status) bool { return isSteady(s, lsn) }); err != nil {
		return nil, err
	}
	_, all := c.progress()
	if err := c.stop(); err != nil {
		return nil, err
	}
	cfg, err := config.Load(c.cfg.File) // with the sinks that have joined
	if err != nil {
		return nil, err
	}
	err = stores.With(ctx, cfg, stores.Journal|stores.Sinks, func(open *stores.Stores) error {
		documents, err := daemon.DocumentsIn(cfg, open)
		if err != nil {
			return err
		}
		result, err := compare(documents)
		if err != nil {
			return err
		}
		events, err := countEvents(ctx, open)
		s = newSummary(result, events, all)
		s.Written += c.written
		return err
	})
	if err != nil {
		return nil, err
	}
	return s, nil
}

// countEvents returns the number of events in the journal.
func countEvents(ctx context.Context, open *stores.Stores) (events uint64, err error) {
	for sequence := open.Journal.First(); sequence <= open.Journal.Head().Offset.Sequence(); sequence++ {
		batch, err := open.Journal.Read(ctx, sequence)
		if err != nil {
			return 0, fmt.Errorf("count the events: %w", err)
		}
		events += uint64(batch.Len())
	}
	return events, nil
}
