package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/test/devstack/redisstack"
)

// The workload nodes compares clusters of several sizes. All run the same number of views of one table.
var (
	nodeCounts = []int{1, 2, 3}
	nodeViews  = 50
)

// nodesShare is by how much the workload nodes has fewer changes than the backlog. Each is written to all views.
const nodesShare = 10

// measureNodes measures how fast clusters drain a burst of changes. Each node gets the same share of a processor.
func measureNodes(ctx context.Context, r *round) (samples []sample, err error) {
	for _, count := range nodeCounts {
		p, err := r.drainOnNodes(ctx, count)
		if err != nil {
			return nil, fmt.Errorf("%d nodes: %w", count, err)
		}
		s := p.sample(fmt.Sprint("nodes ", count), fmt.Sprintf("%d views in Redis; %.2f processors a node; CPU time of all nodes", nodeViews, r.options.nodeCPU))
		s.Sink, s.Apart, s.Documents = "nodes", true, p.Operations*nodeViews
		if count == 1 {
			s.Limit = "one node"
		}
		samples = append(samples, s)
	}
	return samples, nil
}

// drainOnNodes starts a cluster with a new table, and spreads the views evenly. It then changes each row once.
func (r *round) drainOnNodes(ctx context.Context, count int) (p phase, err error) {
	name, rows := fmt.Sprint("nodes_", count), r.options.changes/nodesShare
	plan := clusterPlan{name: name, nodes: count, state: r.database.url, journal: "schema: lanternist_" + name}
	holders, placement := map[string]string{"source": nodeName(0)}, []string{}
	for i := range nodeViews {
		view := itemsOf(fmt.Sprintf("%s_%d", name, i), "public."+name)
		plan.views, placement = append(plan.views, view), append(placement, view.Name+": "+nodeName(i%count))
		holders["view/"+view.Name] = nodeName(i % count)
	}
	// With the long timeout, the pauses of a limited node cause no take-over.
	plan.section = "timeout: 30s, views: {" + strings.Join(placement, ", ") + "}"
	if err := execAll(ctx, r.database.url, "CREATE TABLE "+name+" (LIKE bench_items INCLUDING ALL)"); err != nil {
		return p, err
	}
	c, err := r.startCluster(ctx, plan, "GOMAXPROCS=1")
	if err != nil {
		return p, err
	}
	defer func() {
		err = errors.Join(err, c.stop(), c.close(), redisstack.DeleteKeys(context.WithoutCancel(ctx), r.stack.Redis(), r.prefix+"{"+name+"_"))
	}()
	if _, err := c[0].untilRoster(ctx, func(r roster) bool { return maps.Equal(r.holders(), holders) }); err != nil {
		return p, err
	}
	// The rows come only now, because the build of each view scans all keys of Redis.
	if err := execAll(ctx, r.database.url, fillTable(name, rows)); err != nil {
		return p, err
	}
	if err := c.changeRows(ctx, plan, "first", 1); err != nil { // all views have started on their nodes
		return p, err
	}
	return c.limited(ctx, rows, func(ctx context.Context) error { return c.changeRows(ctx, plan, "changed", rows) })
}

// changeRows gives the first rows of the plan's table a status. It returns when every view has the last of them.
func (c cluster) changeRows(ctx context.Context, plan clusterPlan, status string, rows int) error {
	mark, err := c[0].database.commitEach(ctx, fmt.Sprintf("UPDATE %s SET status = '%s' WHERE id = $1 + 1", plan.name, status), rows)
	if err != nil {
		return err
	}
	for i := 0; i < len(plan.views); {
		url := fmt.Sprintf("%s/v1/views/%s/%d?wait=30s&after=%s&wait_for=sink", c[i%len(c)].base, plan.views[i].Name, rows, mark)
		switch body, code, err := get(ctx, url); {
		case code == http.StatusOK && strings.Contains(string(body), status):
			i++
		case code != http.StatusGatewayTimeout:
			return refused(url, body, code, err)
		}
	}
	return nil
}

// limited measures a function while the CPU time of each node is limited.
func (c cluster) limited(ctx context.Context, operations int, do func(context.Context) error) (p phase, err error) {
	over, used := make(chan struct{}), make([]float64, len(c))
	g, ctx := errgroup.WithContext(ctx)
	for i, n := range c {
		g.Go(func() (err error) {
			used[i], err = n.limitCPU(over)
			return err
		})
	}
	g.Go(func() error {
		defer close(over)
		began := time.Now()
		err := do(ctx)
		p.Seconds, p.Operations = time.Since(began).Seconds(), operations
		return err
	})
	err = g.Wait()
	for _, seconds := range used {
		p.CPUSeconds += seconds
	}
	return p, err
}

const (
	limitEvery = 10 * time.Millisecond // how often the CPU time of a limited node is read
	limitSaved = 0.03                  // seconds of CPU time that a node can save up while it waits
)

// limitCPU pauses the node whenever it has used more than its share of a processor, until over is closed. Unlike a
// control group, this needs no privilege. It returns the CPU time that the node has used.
func (n *node) limitCPU(over <-chan struct{}) (seconds float64, err error) {
	process := n.process
	defer func() { err = errors.Join(err, process.Signal(syscall.SIGCONT)) }()
	first, err := usageOf(process.PID())
	if err != nil {
		return 0, err
	}
	tick := time.NewTicker(limitEvery)
	defer tick.Stop()
	for credit, last, paused := 0.0, time.Now(), false; ; {
		select {
		case <-over:
			return seconds, nil
		case <-tick.C:
		}
		now, err := usageOf(process.PID())
		if err != nil {
			return 0, err
		}
		total := now.since(first).CPUSeconds
		credit = min(limitSaved, credit+time.Since(last).Seconds()*n.options.nodeCPU-(total-seconds))
		seconds, last = total, time.Now()
		if paused == (credit < 0) {
			continue
		}
		paused = !paused
		if err := process.Signal(map[bool]syscall.Signal{true: syscall.SIGSTOP, false: syscall.SIGCONT}[paused]); err != nil {
			return 0, err
		}
	}
}
