// Package natsstate implements cluster.Backend on NATS JetStream. It uses the stream and the bucket of a single daemon,
// so such a deployment becomes a cluster in place.
//
// Duties and heartbeats are keys of the control bucket, which the control store hides. This is format 1:
//
//	_cluster/format                the number of the format
//	_cluster/roster/duties/NAME    a cluster.Duty as JSON
//	_cluster/roster/nodes/NAME     a cluster.Node as JSON
//	_cluster/probe                 empty; writing it shows that a majority of the servers answers
//
// Each write of the control store names the revision of its duty's key. The journal is another stream, which has its own
// fence: see jetstream.Shared. Swap changes the duty first and the journal second. If it fails between them, the new
// holder fences the journal when it opens the log.
//
// The stream's leader answers all reads. A leader that was cut off answers with old data for about a minute, but
// acknowledges no write. So a connection is used for reads only after a write on it has succeeded, and a connection on
// which writes fail moves to another server.
package natsstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/store/journal"
)

// Format is the number of the format in which duties and heartbeats are stored.
const Format = 1

const (
	reserved     = "_cluster/"
	keyFormat    = reserved + "format"
	keyProbe     = reserved + "probe"
	rosterPrefix = reserved + "roster/"
	dutyPrefix   = rosterPrefix + "duties/"
	nodePrefix   = rosterPrefix + "nodes/"
)

const (
	// openPatience limits Open. It is enough for the election of a stream's leader.
	openPatience = 30 * time.Second
	// reconnectWait is the pause after all servers have refused a connection.
	reconnectWait = 100 * time.Millisecond
	// flushTimeout limits a write to a server that reads nothing. All other requests wait for that write.
	flushTimeout = 5 * time.Second
)

// Config of a State.
type Config struct {
	// URL has the addresses of the servers, separated by commas.
	URL string
	// RenewableURL supplies another login after the servers have refused one. Default: the login never changes.
	RenewableURL *secret.Value
	// Stream is the name of the journal's stream and of the control bucket. Default "LANTERNIST".
	Stream string
	// Replicas is how many servers keep a stream that is created. Default 1.
	Replicas int
	// MaxBytes limits the bucket and each stream, as in the journal's own configuration. Default: no limit.
	MaxBytes int64
}

// State is the shared state of a deployment. All its stores use one connection. It implements cluster.Backend.
type State struct {
	cfg    Config
	log    *slog.Logger
	conn   *nats.Conn
	js     jetstream.JetStream
	bucket natsconn.Bucket
	// valueMax is the size of the largest value that the servers accept.
	valueMax int

	life context.Context // ends with Close
	end  context.CancelCauseFunc

	verified atomic.Uint64             // the number of the last connection on which a write has succeeded
	settled  atomic.Pointer[time.Time] // when a write last succeeded, or the connection was last moved
	away     atomic.Bool               // the last request of a store has failed

	roster  rosterCache
	writers sync.Map // by duty: a chan struct{} that is held during a write
}

// Open connects to the servers, and creates the bucket if it does not exist. The error wraps journal.ErrUnreachable if no
// server answers.
func Open(ctx context.Context, cfg Config, log *slog.Logger) (*State, error) {
	cfg.Stream, cfg.Replicas = cmp.Or(cfg.Stream, "LANTERNIST"), max(cfg.Replicas, 1)
	conn, err := natsconn.Open(cfg.URL, cfg.RenewableURL, "lanternist cluster "+cfg.Stream, log,
		nats.ReconnectWait(reconnectWait), nats.FlusherTimeout(flushTimeout))
	if errors.Is(err, nats.ErrNoServers) {
		err = fmt.Errorf("%w: %w", journal.ErrUnreachable, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open control bucket %s: %w", cfg.Stream, err)
	}
	s := &State{cfg: cfg, log: log, conn: conn}
	s.life, s.end = context.WithCancelCause(context.Background())
	s.settle()
	if err := s.open(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("open control bucket %s: %w", cfg.Stream, err), s.Close())
	}
	return s, nil
}

func (s *State) open(ctx context.Context) (err error) {
	if err := checkVersion(s.conn.ConnectedServerVersion()); err != nil {
		return err
	}
	if s.js, err = jetstream.New(s.conn, jetstream.WithDefaultTimeout(requestTimeout)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, openPatience)
	defer cancel()
	if err := s.retry(ctx, s.life, s.bind); err != nil {
		return err
	}
	return s.repeat(ctx, s.life, s.checkFormat)
}

// checkVersion refuses servers without atomic batches that detect duplicates.
func checkVersion(version string) error {
	var major, minor, patch int
	_, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch)
	if err != nil || cmp.Or(major-2, minor-12, patch-1) < 0 {
		return diag.BadInput(fmt.Errorf("the server has version %q, but a cluster needs nats-server 2.12.1 or later: "+
			"upgrade all servers, or remove the cluster section", version))
	}
	return nil
}

// bind finds or creates the bucket's stream, and turns on the features that a cluster needs.
func (s *State) bind(ctx context.Context) error {
	stream, err := s.js.Stream(ctx, natsconn.BucketStream+s.cfg.Stream)
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) && s.lacksJetStream(ctx) {
		return diag.BadInput(errors.New("JetStream is not enabled: start the servers with -js, and enable it for the account of journal.url"))
	}
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		stream, err = s.js.CreateStream(ctx, forCluster(jetstream.StreamConfig{
			Name: natsconn.BucketStream + s.cfg.Stream, Description: "Lanternist control state",
			Subjects: []string{natsconn.BucketSubject + s.cfg.Stream + ".>"}, Storage: jetstream.FileStorage,
			Replicas: s.cfg.Replicas, Discard: jetstream.DiscardNew, AllowRollup: true, DenyDelete: true,
			MaxBytes: s.cfg.MaxBytes,
		}))
	} else if err == nil {
		stream, err = natsconn.Grow(ctx, s.js, stream, s.cfg.MaxBytes)
	}
	if err != nil {
		return natsconn.ExplainSize(err)
	}
	c := stream.CachedInfo().Config
	if c.MaxAge != 0 {
		return diag.BadInput(fmt.Errorf("the bucket deletes values after %s: set its TTL to 0", c.MaxAge))
	}
	if !suitsCluster(c) {
		if stream, err = s.js.UpdateStream(ctx, forCluster(c)); err != nil {
			return fmt.Errorf("allow atomic batches: %w", err)
		}
	}
	if !suitsCluster(stream.CachedInfo().Config) {
		return diag.BadInput(errors.New("the bucket does not allow atomic batches: upgrade all servers to nats-server 2.12.1 or later"))
	}
	s.valueMax = int(s.conn.MaxPayload())
	if c.MaxMsgSize > 0 {
		s.valueMax = min(s.valueMax, int(c.MaxMsgSize))
	}
	s.valueMax -= headerRoom
	s.bucket.Stream = stream
	s.bucket.KV, err = s.js.KeyValue(ctx, s.cfg.Stream)
	return err
}

func (s *State) lacksJetStream(ctx context.Context) bool {
	_, err := s.js.AccountInfo(ctx)
	return errors.Is(err, jetstream.ErrJetStreamNotEnabled) || errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount)
}

// duplicateWindow is how long the servers recognize a write that arrives twice.
const duplicateWindow = 2 * time.Minute

func forCluster(c jetstream.StreamConfig) jetstream.StreamConfig {
	c.AllowDirect, c.AllowAtomicPublish, c.AllowMsgTTL, c.MaxMsgsPerSubject = false, true, true, 1
	c.Duplicates = max(c.Duplicates, duplicateWindow)
	return c
}

func suitsCluster(c jetstream.StreamConfig) bool {
	return !c.AllowDirect && c.AllowAtomicPublish && c.AllowMsgTTL && c.MaxMsgsPerSubject == 1 && c.Duplicates >= duplicateWindow
}

// checkFormat stores the format's number, or refuses another one.
func (s *State) checkFormat(ctx context.Context) error {
	value, found, err := s.get(ctx, keyFormat)
	switch want := strconv.Itoa(Format); {
	case err != nil:
		return err
	case !found:
		msg := s.message(keyFormat, []byte(want))
		s.expect(msg, keyFormat, 0)
		_, err = s.publish(ctx, msg)
		return err
	case string(value) != want:
		return fmt.Errorf("%w: duties and heartbeats have format %s, this program reads format %d", journal.ErrNewer, value, Format)
	}
	return nil
}

// Close implements cluster.Backend. It ends the requests of all stores.
func (s *State) Close() error {
	s.end(errClosed)
	s.conn.Close()
	return nil
}
