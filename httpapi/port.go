package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/disk"
)

// Port is the port of a node of a cluster. It checks every request as a Server does, and stays open while the node's
// Servers start and stop.
type Port struct {
	cfg       route.Config
	log       *slog.Logger
	started   time.Time
	gate      *route.Gate
	general   *Server
	disks     *disk.Watch
	listener  net.Listener
	handlers  *handlerGroup
	strangers route.Strangers
	http      *http.Server
}

// OpenPort listens, and registers the metrics of requests and of readiness. Config.Epoch is not needed. Serve answers
// the requests.
func OpenPort(ctx context.Context, cfg route.Config, node Node, registry prometheus.Registerer, log *slog.Logger) (*Port, error) {
	cfg = cfg.WithDefaults()
	if cfg.Access != nil && cfg.Token == "" {
		return nil, errors.New("http.token: the nodes of a cluster with the section access need it for their own requests; give all nodes the same one")
	}
	valid := cfg
	valid.Epoch = cmp.Or(valid.Epoch, unknownEpoch)
	disks := &disk.Watch{}
	general, err := New(valid, Parts{Node: node, Disks: disks.Waiting, Metrics: prometheus.NewRegistry()}, log)
	if err != nil {
		return nil, err
	}
	p := &Port{
		cfg: cfg, log: log, started: time.Now(), general: general, disks: disks, gate: route.NewGate(&cfg, log, node.IsFromNode),
		handlers: newHandlerGroup(context.WithoutCancel(ctx)), strangers: route.Strangers{Idle: route.StrangerIdleTimeout},
	}
	ready := route.NewGauge(readyMetric, readyHelp, func() float64 { return truth(len(node.NotReady(false)) == 0) })
	for _, c := range append(p.gate.Collectors(), ready, general.reads.SharedConnections()) {
		if err := registry.Register(c); err != nil {
			return nil, fmt.Errorf("http: register metrics: %w", err)
		}
	}
	if p.listener, err = cfg.OpenListener(ctx, log); err != nil {
		return nil, err
	}
	p.http = route.NewHTTPServer(p.handlers.ctx, &p.cfg, &p.strangers, log)
	return p, nil
}

// Config returns the configuration with its defaults.
func (p *Port) Config() route.Config { return p.cfg }

// Disks returns the disks whose waits the port shows.
func (p *Port) Disks() *disk.Watch { return p.disks }

// Address returns the address that the port listens on.
func (p *Port) Address() net.Addr { return p.listener.Addr() }

// General returns the handler of the routes that need no stores: health, readiness, the cluster, whoami, OpenAPI, the
// console, and shared connections of live queries. It also answers requests that match no route. It must get no other
// request.
func (p *Port) General() http.Handler { return p.general.Handler() }

// Status returns the status of a node that knows nothing but the reason why.
func (p *Port) Status(reason string) wire.Status {
	status := unknownStatus(&p.cfg, p.started, reason)
	status.NotReady, status.Disks = []string{reason}, p.general.disks()
	return status
}

// Serve passes the permitted requests to next, without Config.Prefix. It returns nil after Close.
func (p *Port) Serve(next http.Handler) error {
	guarded := p.gate.Guard(next)
	p.general.reads.SetPort(guarded)
	p.http.Handler = p.handlers.track(guarded)
	if err := p.http.Serve(p.listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve http on %s: %w", p.cfg.Listen, err)
	}
	return nil
}

// Close frees the port. Requests in flight have Config.StopTimeout to finish.
func (p *Port) Close() error {
	defer p.handlers.stop()
	p.general.Drain()
	if err := shutdown(p.http, p.cfg.StopTimeout, p.log); err != nil {
		return fmt.Errorf("stop http server: %w", err)
	}
	return nil
}
