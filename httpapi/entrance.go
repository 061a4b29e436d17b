package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/console"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
)

// Entrance listens on the API's port while the daemon starts. It answers health, readiness, status, metrics and
// whoami, and every other request with 503 and the reason. Leave hands its listener over to the Server.
type Entrance struct {
	cfg      *route.Config
	gate     *route.Gate
	started  time.Time
	http     *http.Server
	listener *net.TCPListener
	reason   atomic.Pointer[string]
	disks    disk.Watch
	served   chan error
	lobby    *Lobby // may be nil
}

// startingReason is why the daemon is not ready, until Report sets another reason.
const startingReason = "it opens its stores and connects to Postgres"

// unknownEpoch stands for the epoch until Postgres has answered.
const unknownEpoch = "0-1"

// leaveTimeout bounds the wait for answers under way when the listener is handed over.
const leaveTimeout = time.Second

// Enter takes the port, and answers until Leave or Close is called.
func Enter(ctx context.Context, cfg route.Config, log *slog.Logger) (*Entrance, error) {
	cfg = cfg.WithDefaults()
	valid := cfg
	valid.Epoch = cmp.Or(valid.Epoch, unknownEpoch)
	if err := valid.Validate(); err != nil {
		return nil, err
	}
	var lc net.ListenConfig
	listener, err := lc.Listen(ctx, "tcp", cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("http: %w", err)
	}
	e := &Entrance{
		cfg: &cfg, gate: route.NewGate(&cfg, log, nil), started: time.Now(),
		listener: listener.(*net.TCPListener), served: make(chan error, 1),
	}
	e.Report("")
	cfg.Listener = lentListener{e.listener}
	e.http = &http.Server{
		Handler: e.gate.Guard(e.routes()), ReadHeaderTimeout: route.ReadHeaderTimeout, ReadTimeout: route.ReadBodyTimeout, WriteTimeout: 10 * time.Second,
		MaxHeaderBytes: route.MaxHeaderBytes, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	lent, err := cfg.OpenListener(ctx, log)
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	go func() {
		defer close(e.served)
		e.served <- e.http.Serve(lent)
	}()
	return e, nil
}

// Report sets the reason why the daemon has not started yet. "" selects startingReason.
func (e *Entrance) Report(reason string) {
	reason = cmp.Or(reason, startingReason)
	e.reason.Store(&reason)
}

// Disks returns the disks whose waits the Entrance shows. Such a wait replaces any other reason.
func (e *Entrance) Disks() *disk.Watch { return &e.disks }

// why returns why the daemon has not started yet.
func (e *Entrance) why() string { return cmp.Or(disk.Reason(e.disks.Waiting()), *e.reason.Load()) }

// Leave stops answering and returns the listener, which stays open.
func (e *Entrance) Leave() (net.Listener, error) {
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	err := e.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) { // a client keeps a connection open without a request
		err = e.http.Close()
	}
	if served := <-e.served; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	if err == nil {
		err = e.listener.SetDeadline(time.Time{})
	}
	if err != nil {
		return nil, fmt.Errorf("http: %w", errors.Join(err, e.listener.Close()))
	}
	return e.listener, nil
}

// Close frees the port.
func (e *Entrance) Close() error {
	if e.lobby != nil {
		return e.lobby.close()
	}
	listener, err := e.Leave()
	if err != nil {
		return err
	}
	return listener.Close()
}

// lentListener is a listener whose Close only interrupts Accept.
type lentListener struct{ *net.TCPListener }

// Close implements net.Listener.
func (l lentListener) Close() error { return l.SetDeadline(time.Unix(1, 0)) }

func (e *Entrance) routes() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(append(e.gate.Collectors(), route.NewGauge(readyMetric, readyHelp, func() float64 { return 0 }))...)
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+route.HealthPath, func(w http.ResponseWriter, r *http.Request) {
		writeBody(w, healthOf(r.Context(), e.cfg, e.disks.Waiting(), "starting").Body)
	})
	mux.HandleFunc("GET /v1/status", func(w http.ResponseWriter, _ *http.Request) {
		status := unknownStatus(e.cfg, e.started, e.why())
		status.Disks = append(status.Disks, e.disks.Waiting()...)
		writeBody(w, status)
	})
	mux.HandleFunc("GET "+route.WhoamiPath, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		body, refusal := reads.WhoamiWithoutViews(r.Context())
		if refusal != nil {
			route.WriteProblem(w, refusal)
			return
		}
		writeBody(w, body)
	})
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET "+route.ReadyPath, func(w http.ResponseWriter, r *http.Request) {
		if purpose := r.URL.Query().Get("for"); purpose != "" && purpose != readyForReads && purpose != readyForTakeover {
			route.WriteProblem(w, route.NewProblem(route.CodeInvalidRequest, "the parameter for must be %s, %s, or absent", readyForReads, readyForTakeover))
			return
		}
		reason := ""
		// With authentication, omit the reason: this route is public, and the reason may name users.
		if !e.cfg.Authenticates() {
			reason = ": " + e.why()
		}
		route.WriteProblem(w, route.NewProblem(route.CodeNotReady, "not ready: the daemon is starting%s", reason))
	})
	console.Register(mux, e.cfg.Authenticates())
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		reason := ""
		if e.cfg.Allows(r.Context(), access.Monitor) {
			reason = ": " + e.why()
		}
		p := route.NewProblem(route.CodeUnavailable, "the daemon is starting%s", reason)
		if route.IsApply(r) {
			p.Detail = "nothing was changed: " + p.Detail
		}
		route.WriteProblem(w, p.RetryAfter(time.Second).NotRun(route.NotRun))
	})
	return mux
}

// unknownStatus returns what is known before the stores are open.
func unknownStatus(cfg *route.Config, started time.Time, reason string) wire.Status {
	const none = "0/0"
	return wire.Status{
		Version: cfg.Version, Deployment: cfg.Deployment, Started: started.UTC(), Starting: reason,
		NotReady:   []string{"the daemon is starting"},
		Source:     wire.SourceStatus{Received: none, WALEnd: none, Acknowledged: none},
		Journal:    wire.JournalStatus{LSN: none},
		Mirror:     wire.MirrorStatus{LSN: none},
		Projectors: []wire.ProjectorStatus{}, Sinks: []projectors.SinkStatus{}, Jobs: []wire.Job{}, Frozen: []wire.FrozenStatus{},
		DeadLetters: []deadletter.Depth{}, Disks: []disk.Waiting{},
	}
}

// writeBody answers with JSON. It ignores write errors: the client may have disconnected.
func writeBody(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body)
}
