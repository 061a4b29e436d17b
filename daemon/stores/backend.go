package stores

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/cluster/natsstate"
	"github.com/lanternist/lanternist/store/cluster/pgstate"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// HasBackend reports whether journal and control store are those of a cluster.Backend, so that only the holder of a
// duty can write them.
func HasBackend(cfg *config.Config) bool {
	return cfg.Journal.InPostgres() || cfg.Journal.OnNATS() && cfg.Cluster != nil
}

// OpenBackend opens the shared state for a node, and creates it if it does not exist. It refuses a state that
// "journal move" has left, has not completed, or should fill.
func OpenBackend(ctx context.Context, cfg *config.Config, log *slog.Logger) (cluster.Backend, error) {
	b, err := openBackend(ctx, cfg, true, log)
	if err != nil {
		return nil, err
	}
	kv, err := b.Control(ctx, cluster.ReadOnly)
	if err == nil {
		err = errors.Join(CheckMove(ctx, cfg, kv), kv.Close())
	}
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

func openBackend(ctx context.Context, cfg *config.Config, create bool, log *slog.Logger) (cluster.Backend, error) {
	switch j := cfg.Journal; {
	case j.InPostgres():
		c := StateConfig(cfg)
		c.Existing, c.Outlast = !create, create
		state, err := openState(ctx, c, log)
		if errors.Is(err, pgstate.ErrNoState) {
			return nil, nothingStored(cfg, "schema "+j.Schema+" has no tables")
		}
		if err != nil {
			return nil, err
		}
		return state, nil
	case j.OnNATS():
		state, err := natsstate.Open(ctx, natsstate.Config{
			URL: j.URL.Reveal(), RenewableURL: j.URL.Renewable(),
			Stream: j.Stream, Replicas: j.Replicas, MaxBytes: int64(j.StreamSize),
		}, log)
		if err != nil {
			return nil, err
		}
		return state, nil
	}
	return nil, diag.BadInput(errors.New("a journal in a folder cannot be shared; set journal.url"))
}

// switchoverPatience is how long a start waits for one of the state's hosts to accept writes.
const switchoverPatience = 30 * time.Second

// openState opens the state. With c.Outlast and several hosts, it retries until one of them accepts writes. It
// also retries a terminated session: a new leader ends those of the old one by the node's name, which a restart keeps.
func openState(ctx context.Context, c pgstate.Config, log *slog.Logger) (*pgstate.State, error) {
	url, invalid := pgconnect.Parse(c.RenewableURL) // Open reports an invalid one
	waits := c.Outlast && invalid == nil && len(pgconnect.Addresses(&url.Config)) > 1
	for end := time.Now().Add(switchoverPatience); ; {
		state, err := pgstate.Open(ctx, c, log)
		if again := pgstate.IsTerminated(err) || waits && errors.Is(err, journal.ErrUnreachable); !again || time.Now().After(end) {
			return state, err
		}
		log.Warn("state database not reached, trying again", "error", err)
		if backoff.Sleep(ctx, time.Second) != nil {
			return nil, err
		}
	}
}

// StateConfig returns the settings of a state in Postgres.
func StateConfig(cfg *config.Config) pgstate.Config {
	return pgstate.Config{RenewableURL: cfg.Journal.URL.Renewable(), Schema: cfg.Journal.Schema, Deployment: cfg.Source.Slot, Node: processName(cfg)}
}

// processName returns the name under which other processes see this one.
func processName(cfg *config.Config) string {
	if cfg.Cluster != nil {
		return cfg.Cluster.Node
	}
	if name, err := os.Hostname(); err == nil && name != "" {
		return name
	}
	return "alone"
}

// attachBackend sets Backend and Fence, if the configuration has a backend.
func attachBackend(ctx context.Context, s *Stores, o Options) (err error) {
	s.Backend, s.Fence = o.Backend, o.Fence
	if s.Backend != nil {
		if s.Fence == nil {
			s.Fence = cluster.ReadOnly
		}
		return nil
	}
	if !HasBackend(s.cfg) {
		return nil
	}
	writer := o.Create && o.Fence == nil
	if s.Backend, err = openBackend(ctx, s.cfg, writer, s.log); err != nil {
		return err
	}
	s.OnClose(s.Backend.Close)
	if s.Fence != nil {
		return nil
	}
	s.alone = &soleWriter{}
	s.Fence = s.alone.duty
	s.OnClose(s.alone.close) // after the stores have closed, which may still write
	if writer {
		return s.Lock(ctx) // before anything is read, because the previous writer may still change it
	}
	return nil
}

// existsTimeout limits the question whether a schema has tables.
const existsTimeout = 2 * time.Second

// stateExists reports whether the schema in Postgres may have tables. The next Open reports any other problem.
func stateExists(cfg *config.Config) bool {
	ctx, cancel := context.WithTimeout(context.Background(), existsTimeout)
	defer cancel()
	b, err := openBackend(ctx, cfg, false, quiet)
	if err == nil {
		err = b.Close()
	}
	return !errors.Is(err, ErrNothingStored)
}

// beatPoll is how often running looks at the heartbeats.
const beatPoll = 100 * time.Millisecond

// running returns an error that wraps control.ErrLocked if a process sends heartbeats. It writes nothing. If a process
// has ended without leaving, it waits for that one's timeout.
func running(ctx context.Context, duties cluster.Duties) error {
	before, err := duties.Roster(ctx)
	if err != nil {
		return err
	}
	var patience time.Duration
	for _, n := range before.Nodes {
		if !n.Left {
			patience = max(patience, n.Timeout)
		}
	}
	for limit := time.Now().Add(patience); time.Now().Before(limit); {
		if err := backoff.Sleep(ctx, beatPoll); err != nil {
			return err
		}
		now, err := duties.Roster(ctx)
		if err != nil {
			return err
		}
		for _, n := range now.Nodes {
			if was, _ := before.Node(n.Name); !n.Left && (was.Instance != n.Instance || was.Beat != n.Beat) {
				return fmt.Errorf("%w: lanternist runs as %s", control.ErrLocked, n.Name)
			}
		}
	}
	return nil
}
