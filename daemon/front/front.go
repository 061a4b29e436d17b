package front

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/store/cluster"
)

// Member is what a Front needs of a *cluster.Member.
type Member interface {
	Self() cluster.Node
	Roster() cluster.Roster
	// Changed returns a channel that is closed when the roster changes.
	Changed() <-chan struct{}
	Reachable() bool
}

// Options has the parts of the node that last as long as the Front. All are required but CAFile and Refusing.
type Options struct {
	Member Member
	// CAFile is a PEM file with the authority that signed the other nodes' certificates. Default: the system's.
	CAFile string
	// Digest returns the stored digest of the settings, or "" if it is not known. It does no I/O.
	Digest func() string
	// Refusing returns why the node refuses its clients, or "". The node is not ready meanwhile. It does no I/O.
	Refusing func() string
	// Starting reports whether the node has yet to look up its views in the sinks. A follower is not ready meanwhile,
	// because a rolling restart would stop the only node that can read them. It does no I/O.
	Starting func() bool
	// StepDown releases the leader's duty for a node, or for any node if to is "". With adopt, it stores the digest of
	// that node. It is called on the leader, or with adopt on the node to if no leader is alive. A refusal is a
	// *httpapi.RefusedError.
	StepDown func(ctx context.Context, to string, adopt bool) error
}

// Reader answers documents, lookups and searches without a token from the sinks. It is a *node.sinkReader.
type Reader interface {
	http.Handler
	// Views returns the names of the cluster's views. It reports false until it has read them.
	Views() ([]string, bool)
	// View returns a view that can be read, or nil.
	View(name string) *reads.View
	// Unreadable returns why a view cannot be read. It returns "" if it can, or if it was added and has no documents yet.
	Unreadable(name string) string
	// NeedsHolder reports whether a view is unreadable only because this node cannot compile its definition.
	NeedsHolder(name string) bool
	// Reports returns the last position that was reported for each projector. The caller must not change the map.
	Reports() map[string]reads.Position
}

// Role is the role that a node's Server was made for.
type Role bool

// The roles of a node.
const (
	Follower Role = false
	Leader   Role = true
)

// InternalPath begins the paths of the routes between nodes. They refuse clients, and are never forwarded.
const InternalPath = route.NodesPath

// Front is the port of a node. It implements httpapi.Node, and is safe for concurrent use.
type Front struct {
	options Options
	cfg     route.Config
	log     *slog.Logger
	port    *httpapi.Port
	mux     *http.ServeMux
	peers   *peers
	metrics *metrics
	held    chan struct{} // has an element for each request that is held
	relayed chan struct{} // has an element for each live query that is forwarded
	tenures tenures

	updating sync.Mutex // held while state is replaced
	state    atomic.Pointer[state]
	reason   atomic.Pointer[string]
	draining atomic.Bool

	closing chan struct{}
	failed  chan error
	running sync.WaitGroup
}

var _ httpapi.Node = (*Front)(nil)

// Listen takes the port, and answers until Close is called. Config.Epoch is not needed.
func Listen(ctx context.Context, cfg route.Config, o Options, log *slog.Logger) (*Front, error) {
	peers, err := newPeers(o.Member.Self(), cfg.Token, o.CAFile)
	if err != nil {
		return nil, err
	}
	f := &Front{options: o, log: log, peers: peers, closing: make(chan struct{}), failed: make(chan error, 1)}
	f.state.Store(&state{changed: make(chan struct{})})
	f.Report("")
	f.metrics = newMetrics(f)
	if f.port, err = httpapi.OpenPort(ctx, cfg, f, f.metrics.registry, log); err != nil {
		return nil, err
	}
	f.cfg = f.port.Config()
	f.held, f.mux = make(chan struct{}, f.cfg.MaxWaiters), f.routes()
	f.relayed = make(chan struct{}, f.cfg.MaxLive)
	f.readRoster()
	f.running.Go(f.followRoster)
	f.running.Go(func() {
		if err := f.port.Serve(keepCredential(f.mux)); err != nil {
			f.failed <- err
		}
	})
	log.Info("listening", "url", f.URL())
	return f, nil
}

// Address returns the address that the Front listens on.
func (f *Front) Address() net.Addr { return f.port.Address() }

// URL returns the URL of the port.
func (f *Front) URL() string {
	if f.cfg.TLSCert != "" {
		return "https://" + f.Address().String()
	}
	return "http://" + f.Address().String()
}

// SetLocal sets the Server of the node's role, which must have the Front as Parts.Node. It is nil between roles.
func (f *Front) SetLocal(server *httpapi.Server, role Role) {
	f.update(func(next *state) { next.local, next.role = server, role })
}

// SetReader sets the reader of the sinks. With nil, all reads go to the holders of their views.
func (f *Front) SetReader(reader Reader) {
	f.update(func(next *state) { next.reader = reader })
}

// SetViews sets the names of the stored views. Without a reader, they distinguish a view whose duty is free from a name
// that is no view.
func (f *Front) SetViews(names []string) {
	f.update(func(next *state) { next.stored = names })
}

// Report sets what the node waits for while it holds a duty and cannot answer for it; "" is the usual reason.
func (f *Front) Report(reason string) {
	reason = cmp.Or(reason, "it opens its stores")
	f.reason.Store(&reason)
}

// Disks returns the disks whose waits the node shows. Such a wait replaces the reason of Report.
func (f *Front) Disks() *disk.Watch { return f.port.Disks() }

// why returns what the node waits for.
func (f *Front) why() string { return cmp.Or(disk.Reason(f.Disks().Waiting()), *f.reason.Load()) }

// Handle adds a route between nodes. The path of the pattern must begin with InternalPath.
func (f *Front) Handle(pattern string, handler http.Handler) {
	if !strings.HasPrefix(pattern[strings.IndexByte(pattern, ' ')+1:], InternalPath) {
		panic(fmt.Sprintf("front: route %q is not under %s", pattern, InternalPath))
	}
	f.mux.Handle(pattern, f.forNodes(handler.ServeHTTP))
}

// Client returns the client for requests to other nodes. It adds the token, and has no timeout.
func (f *Front) Client() *http.Client { return f.peers.client }

// Metrics returns the registry of the metrics that last as long as the node.
func (f *Front) Metrics() *prometheus.Registry { return f.metrics.registry }

// Failed returns a channel that gets an error if the port accepts no more connections.
func (f *Front) Failed() <-chan error { return f.failed }

// Drain makes the node report that it is not ready, so that load balancers choose other nodes. It still answers.
func (f *Front) Drain() { f.draining.Store(true) }

// Close ends held requests and streams, waits for the other requests, and frees the port. It must be called once.
func (f *Front) Close() error {
	f.Drain()
	close(f.closing)
	err := f.port.Close()
	f.running.Wait()
	f.peers.transport.CloseIdleConnections()
	select {
	case failure := <-f.failed:
		return errors.Join(failure, err)
	default:
		return err
	}
}

type originKey struct{}

// Origin returns the node that forwarded a request, or "" if a client sent it to this node.
func Origin(ctx context.Context) string {
	origin, _ := ctx.Value(originKey{}).(string)
	return origin
}
