package cache

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Client is a connection to one Redis, shared by the stores of all views. It is safe for concurrent use.
type Client struct {
	cfg       Config
	redis     any // see commandsOf
	log       *slog.Logger
	size      *sink.WriteSize
	pushbacks atomic.Uint64 // times that Redis did not answer a write in time, or was busy

	infoRefused sync.Once // logs that Redis refuses INFO
}

// commandsOf returns the library's client. No field or method that an exported type can reach may have the type of a
// client, a script or a command. Every importer would compile the library's generic code again, which takes seconds.
func commandsOf(c *Client) redis.UniversalClient { return c.redis.(redis.UniversalClient) }

// quiet stops the Redis library from writing to standard error what it also returns as errors.
var quiet = sync.OnceFunc(logging.Disable)

// NewClient makes a client. It does not connect: Check does, and every operation when it must.
func NewClient(cfg Config, log *slog.Logger) (*Client, error) {
	quiet()
	cfg = cfg.withDefaults()
	rdb, err := dial(&cfg)
	if err != nil {
		return nil, err
	}
	most := cfg.PipelineSize * cfg.BatchBytes
	return &Client{cfg: cfg, redis: rdb, log: log, size: sink.NewWriteSize(pipelineBytesLeast, most, most)}, nil
}

// WriteBytes returns how many bytes of documents are sent together now.
func (c *Client) WriteBytes() int { return c.size.Bytes() }

// Close closes the connections. Operations under way fail.
func (c *Client) Close() error { return c.redis.(io.Closer).Close() } // importers inline it; see commandsOf

// Check connects, and returns an error if documents cannot be kept in this Redis: it cannot be reached, refuses the
// credentials, or may evict keys that cannot be restored.
func (c *Client) Check(ctx context.Context) error {
	if err := c.Ping(ctx); err != nil {
		return err
	}
	return c.checkPolicies(ctx)
}

// Ping returns an error if Redis cannot be reached, or refuses the credentials. It asks one node of a cluster.
func (c *Client) Ping(ctx context.Context) error {
	return classify("connect to redis", commandsOf(c).Ping(ctx).Err())
}

// classify adds the operation and the class to an error of Redis.
func classify(operation string, err error) error {
	switch {
	case err == nil:
		return nil
	case redis.IsAuthError(err):
		return sink.Fatalf("check user and password in redis.url", "%s: %w", operation, sink.Unanswered(err))
	case redis.IsPermissionError(err):
		return sink.Fatalf("give the user the commands on keys with the prefix (+@all ~prefix*)", "%s: %w", operation, err)
	case redis.HasErrorPrefix(err, "Protocol error: invalid bulk length"), redis.HasErrorPrefix(err, "string exceeds maximum allowed size"):
		return sink.Permanentf("%s: more than Redis takes in one value (proto-max-bulk-len): %w", operation, err)
	case redis.HasErrorPrefix(err, "WRONGTYPE"):
		return errTaken(fmt.Errorf("%s: %w", operation, err))
	case redis.HasErrorPrefix(err, "unknown command"):
		return sink.Fatalf("use Redis 6 or later, or a compatible server", "%s: %w", operation, err)
	case redis.HasErrorPrefix(err, "MOVED"), redis.HasErrorPrefix(err, "CROSSSLOT"):
		return sink.Fatalf("this Redis is a cluster: write redis+cluster:// in redis.url", "%s: %w", operation, err)
	case strings.Contains(err.Error(), "tls: certificate required"): // package tls does not export a received alert
		return sink.Unanswered(fmt.Errorf("%s: %w; set redis.cert_file and redis.key_file", operation, err))
	}
	err = fmt.Errorf("%s: %w", operation, err)
	if !answered(err) || redis.IsLoadingError(err) || redis.IsMasterDownError(err) { // these refuse every read
		return sink.Unanswered(err)
	}
	return err
}

// errTaken returns the error for a key of a view that has a value of another program.
func errTaken(cause error) error {
	return sink.Fatalf("another program uses keys with this prefix: choose another redis.prefix", "%w: %w", sink.ErrNameTaken, cause)
}

// answered reports whether an error is an answer of Redis, or was derived from one.
func answered(err error) bool {
	if _, said := errors.AsType[redis.Error](err); said {
		return true
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return false
	}
	_, network := errors.AsType[net.Error](err)
	return !network && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, context.DeadlineExceeded) &&
		!errors.Is(err, redis.ErrPoolTimeout)
}
