package pgstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/store/cluster"
)

// Config configures a State.
type Config struct {
	// URL of the database, without a pooler. It may name several hosts. Required.
	URL string
	// RenewableURL replaces URL, and is read again after a refused login. Default: none.
	RenewableURL *secret.Value
	// Schema has the tables. Default "lanternist_state".
	Schema string
	// Deployment and Node name the connections; see cluster.ApplicationName.
	Deployment, Node string
	// Existing makes Open return ErrNoState instead of creating the tables. Default false.
	Existing bool
	// Outlast makes an open state wait while the URL leads to a database that refuses it or lacks the tables. It also
	// ends all terms when the server was restarted or replaced, because commits may be lost. Default false.
	Outlast bool
}

// The most connections for each purpose. They are opened when they are needed. Heartbeats have their own, so that they
// never wait for other work.
const (
	readConnections = 6
	beatConnections = 2
	swapConnections = 2
	viewConnections = 4 // for the writes of all duties except cluster.Source, which has one more
)

// State is the open state of a deployment. It is safe for concurrent use.
type State struct {
	schema   string
	settings *pgconnect.Config
	log      *slog.Logger
	sql      statements

	life context.Context // ends with Close
	end  context.CancelCauseFunc

	closing sync.Mutex // held by Close

	reads, beats, swaps *pool
	writers             [1 + viewConnections]*pool
	breaks              atomic.Uint64 // how often a connection broke
	away                atomic.Bool   // the last request of a store failed
	restarts            restarts
}

var _ cluster.Backend = (*State)(nil)

// Open connects to the database, and creates the tables if they do not exist. It does not wait for a server that is
// down: the error then wraps journal.ErrUnreachable.
func Open(ctx context.Context, cfg Config, log *slog.Logger) (*State, error) {
	s, err := newState(cfg, log)
	if err != nil {
		return nil, err
	}
	err = s.once(ctx, s.reads, setUpTimeout, func(ctx context.Context, conn *connection) error {
		if err := s.setUp(ctx, conn, !cfg.Existing); err != nil || !cfg.Outlast {
			return err
		}
		s.restarts.watching.Store(true)
		return s.checkServer(ctx, conn)
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", s.Place(), err), s.Close())
	}
	return s, nil
}

func newState(cfg Config, log *slog.Logger) (*State, error) {
	settings, err := parseURL(cfg.RenewableURL.Or(cfg.URL), cluster.ApplicationName(cfg.Deployment, cfg.Node))
	if err != nil {
		return nil, err
	}
	s := &State{schema: cmp.Or(cfg.Schema, "lanternist_state"), settings: settings, log: log}
	s.sql, s.restarts.seen = newStatements(s.schema), map[string]cluster.Duty{}
	s.life, s.end = context.WithCancelCause(context.Background())
	s.reads, s.beats, s.swaps = newPool(s, readConnections), newPool(s, beatConnections), newPool(s, swapConnections)
	for i := range s.writers {
		s.writers[i] = newPool(s, 1)
		s.writers[i].ordered = true
	}
	return s, nil
}

// Place describes where the state is, without secrets.
func (s *State) Place() string {
	return fmt.Sprintf("schema %s of database %s at %s", s.schema, cmp.Or(s.settings.Database, s.settings.User), pgconnect.Addresses(&s.settings.Config)[0])
}

// writer returns the connection for the writes of a duty.
func (s *State) writer(duty string) *pool {
	if duty == cluster.Source {
		return s.writers[0]
	}
	return s.writers[1+crc32.ChecksumIEEE([]byte(duty))%viewConnections]
}

// Close ends all requests and closes the connections.
func (s *State) Close() error {
	s.end(errClosed)
	s.closing.Lock()
	defer s.closing.Unlock()
	for _, p := range append([]*pool{s.reads, s.beats, s.swaps}, s.writers[:]...) {
		p.close()
	}
	return nil
}
