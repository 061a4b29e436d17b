package httpapi

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/disk"
)

// lobbyWait is how long a request waits for the next Server before it is answered with 503, unless its wait is longer.
const lobbyWait = 30 * time.Second

// Lobby keeps the port and its connections open while a daemon replaces its Server. Requests wait for the next one.
type Lobby struct {
	cfg       route.Config
	log       *slog.Logger
	starting  http.Handler // of the Entrance
	disks     *disk.Watch  // of the Entrance
	address   net.Addr
	handlers  *handlerGroup
	strangers route.Strangers
	http      *http.Server
	ended     context.Context // canceled with the error of http.Server.Serve

	mu     sync.Mutex
	server *Server          // may be nil
	begun  broadcast.Signal // notified when a Server begins
}

// Lobby is like Leave, and gives the listener to a Lobby. Later calls return the same one. Entrance.Close closes it,
// after its last Server has stopped.
func (e *Entrance) Lobby(ctx context.Context, log *slog.Logger) (_ *Lobby, err error) {
	if e.lobby != nil {
		return e.lobby, nil
	}
	ctx = context.WithoutCancel(ctx)
	l := &Lobby{
		cfg: *e.cfg, log: log, starting: e.http.Handler, address: e.listener.Addr(),
		handlers: newHandlerGroup(ctx), strangers: route.Strangers{Idle: route.StrangerIdleTimeout}, disks: &e.disks,
	}
	l.cfg.Listener = e.listener
	listener, err := l.cfg.OpenListener(ctx, log)
	if err == nil {
		_, err = e.Leave()
	}
	if err != nil {
		return nil, err
	}
	e.lobby = l
	ended, end := context.WithCancelCause(ctx)
	l.http, l.ended = route.NewHTTPServer(l.handlers.ctx, &l.cfg, &l.strangers, log), ended
	l.http.Handler = http.HandlerFunc(l.serve)
	go func() { end(fmt.Errorf("serve http on %s: %w", l.cfg.Listen, l.http.Serve(listener))) }()
	return l, nil
}

func (l *Lobby) close() error {
	defer l.handlers.cancel()
	if err := shutdown(l.http, l.cfg.StopTimeout, l.log); err != nil {
		return fmt.Errorf("stop http server: %w", err)
	}
	<-l.ended.Done()
	return nil
}

func (l *Lobby) serve(w http.ResponseWriter, r *http.Request) {
	s, next := l.enter()
	for repeated := false; ; repeated = true {
		if s == nil && r.URL.Path != route.HealthPath && r.URL.Path != l.cfg.Prefix+route.HealthPath {
			s, next = l.await(w, r, next)
		}
		if s == nil {
			l.starting.ServeHTTP(w, r)
			return
		}
		if s.serveEntered(w, r, repeated) {
			return
		}
		s = nil
	}
}

// await waits for the next Server to begin, and calls enter. It returns nil if none begins in time.
func (l *Lobby) await(w http.ResponseWriter, r *http.Request, next <-chan struct{}) (*Server, <-chan struct{}) {
	if len(l.disks.Waiting()) > 0 { // an operator must free disk space first
		return nil, nil
	}
	wait, _ := l.cfg.ReadWait(r.URL.Query().Get("wait")) // the Server refuses a bad one
	wait = max(wait, lobbyWait)
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(wait + l.http.WriteTimeout)) // fails only on a closed connection
	select {
	case <-next:
		return l.enter()
	case <-time.After(wait):
	case <-r.Context().Done():
	case <-l.ended.Done():
	}
	return nil, nil
}

// serveEntered serves a request after Lobby.enter. It reports false if the next Server must answer instead.
func (s *Server) serveEntered(w http.ResponseWriter, r *http.Request, repeated bool) (answered bool) {
	defer s.handlers.running.RUnlock()
	return route.ServeLeavable(w, r, s.cfg.Prefix, repeated, func(w http.ResponseWriter, r *http.Request) {
		serveUntil(s.handlers.ctx, s.handler, w, r)
	})
}

// serveUntil cuts a request off when a context ends, even if its client neither sends nor reads.
func serveUntil(end context.Context, h http.Handler, w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	cut := make(chan struct{})
	stop := context.AfterFunc(end, func() {
		defer close(cut)
		cancel()
		control := http.NewResponseController(w)
		_, _ = control.SetReadDeadline(time.Now()), control.SetWriteDeadline(time.Now()) // they fail if the connection is closed
	})
	defer func() {
		if !stop() {
			<-cut // w must not be used after the handler
		}
	}()
	h.ServeHTTP(w, r.WithContext(ctx))
}

// enter returns the current Server, which cannot stop until the caller's request ends. Without a Server, the caller can
// wait on the channel, which is closed when the next one begins.
func (l *Lobby) enter() (*Server, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.server != nil {
		l.server.handlers.running.RLock()
	}
	return l.server, l.begun.Next()
}

// set replaces the Server. s may be nil.
func (l *Lobby) set(s *Server) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.server = s; s != nil {
		l.begun.Notify()
	}
}

// run is Server.Run for a Server in the lobby.
func (l *Lobby) run(ctx context.Context, s *Server) error {
	s.handlers = newHandlerGroup(context.WithoutCancel(ctx))
	s.address.Store(&l.address)
	defer s.startBackground(ctx)()
	defer s.finishRequests()
	l.set(s)
	defer l.set(nil)
	l.log.Info("listening", "url", s.URL())
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-l.ended.Done():
		return context.Cause(l.ended)
	}
}
