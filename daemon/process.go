package daemon

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors/vectors"
)

// Process has the parts of the daemon that outlive the roles of a node, and opens a deployment for each role.
type Process struct {
	options Options
	log     *slog.Logger
}

// NewProcess prepares the process of a node. inForce returns the node's present configuration.
func NewProcess(cfg *config.Config, inForce func() *config.Config, log *slog.Logger, o Options) (*Process, error) {
	if err := o.prepare(cfg, log); err != nil {
		return nil, err
	}
	o.embedders = newEmbedders(inForce)
	return &Process{o, log}, nil
}

// Access returns the keys and rules in force.
func (p *Process) Access() *callers.Control { return p.options.access }

// Embedders returns the embedders of the configuration in force.
func (p *Process) Embedders() *vectors.Set { return p.options.embedders }

// APIConfig returns the configuration of the API as far as it is known without the source.
func (p *Process) APIConfig(cfg *config.Config) route.Config { return startupConfig(cfg, p.options) }

// ServeHangUps calls apply for each SIGHUP until ctx ends. A leader's daemon does that itself.
func (p *Process) ServeHangUps(ctx context.Context, apply func(context.Context) error) {
	p.options.HangUps.serve(ctx, p.options.access.AuditHangUp(apply))
}

// OpenLeader opens the deployment of a leader. adopt is Options.Adopt for this start. knownSource reports whether the
// source has answered this process before.
func (p *Process) OpenLeader(ctx context.Context, cfg *config.Config, c *Cluster, adopt, knownSource bool) (*Deployment, error) {
	o := p.options
	o.leader, o.Adopt, o.again = c, adopt, knownSource
	disks := stores.NewDisks(cfg, p.log)
	c.Front.Disks().Set(disks.Waiting)
	return openUnlessStuck(reportWaits(ctx, c.Front.Report, p.log), cfg, p.log, disks, o)
}

// Lead runs and closes the result of OpenLeader. It calls ready before the daemon runs.
func (d *Deployment) Lead(ctx context.Context, ready func()) error {
	d.options.leader.Settings.Use(d.cfg, d.shared)
	n, err := newDaemon(d)
	if err != nil {
		return errors.Join(err, d.Close())
	}
	ready()
	return d.runAndClose(ctx, n)
}

// drainLimit is how long a leader that hands over lets its projectors apply what is in the journal.
const drainLimit = 500 * time.Millisecond

// resign stops the stages of a leader and releases the duties. Only a planned stop first finishes its work, and at most
// for the cluster's timeout. The fences refuse what is written after the release.
func (n *Daemon) resign(role Role, cause error, ingesting, projecting, api *stage) error {
	next, planned := role.Resign(cause)
	planned = (planned || errors.Is(cause, errReopen)) && len(n.disks.Waiting()) == 0
	if !planned {
		ingesting.cancel(ErrStop)
		projecting.cancel(ErrStop)
		role.Release(next)
	}
	defer time.AfterFunc(n.cfg.Cluster.Timeout.D(), func() { role.Release(next) }).Stop()
	err := n.stopped("receiving", ingesting, stopIngest)
	if planned {
		if next == "" {
			n.source.RecordStop()
		}
		n.drain(drainLimit)
	}
	n.api.Drain()
	err = errors.Join(err, n.stopped("projectors", projecting, stopProjectors))
	if planned {
		n.saveConsumers()
	}
	role.Release(next)
	return errors.Join(err, n.stopped("api", api, stopHTTP))
}
