package cache

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Config configures which Redis is used, and how.
type Config struct {
	// URL is redis://user:password@host:port/db, or rediss:// for TLS. redis+cluster://host:port?addr=host2:port names
	// a cluster by some of its nodes, redis+sentinel://host:port?master_name=name a group watched by sentinels; with an
	// s after redis (rediss+cluster://) for TLS. Other options of the client may follow as query parameters.
	URL string
	// RenewableURL supplies other users and passwords after a refused login. Default: those of URL never change.
	RenewableURL *secret.Value
	TLS          TLS
	// Prefix begins every key. Default "lanternist:".
	Prefix string
	// TombstoneTTL is how long a deletion is remembered, so that no older write can undo it. It must be longer than a
	// replaced process can continue to write. Default 1h.
	TombstoneTTL time.Duration
	// BatchBytes bounds the documents in one call of the write script, in bytes, and so the time for which Redis serves
	// no other client. A larger document is sent alone. Default 256 KiB.
	BatchBytes int
	// BatchDocuments bounds the documents of one call of the write script. Default 128.
	BatchDocuments int
	// PipelineSize is how many calls of the write script are sent at most before their answers are awaited. While Redis
	// does not answer in time, there are fewer and smaller calls. Default 16.
	PipelineSize int
	// Timeout bounds the wait for an answer on a connection. Default 5s.
	Timeout time.Duration
	// PoolSize bounds the connections to one node. Default 10 per CPU.
	PoolSize int
	// Circuit is the circuit breaker of the projectors that write to this Redis. While it is open for readers, they are
	// refused at once. Default none.
	Circuit *sink.Circuit
}

// TLS completes the TLS settings of a rediss:// URL. The files are in PEM format.
type TLS struct {
	CAFile     string // trusts these authorities instead of the system's
	CertFile   string // presents this certificate, with KeyFile
	KeyFile    string
	ServerName string // expects this name instead of the URL's host
}

// pipelineBytesLeast is the smallest size, in bytes, of documents that are sent together. A larger document is sent
// alone.
const pipelineBytesLeast = 4 << 10

// The caller decides about waiting and repeating. One retry handles a connection that the server has closed in the
// meantime.
const (
	retries       = 1
	dialerRetries = 1
)

func (c Config) withDefaults() Config {
	c.Prefix = cmp.Or(c.Prefix, "lanternist:")
	c.TombstoneTTL = cmp.Or(c.TombstoneTTL, time.Hour)
	c.BatchBytes = cmp.Or(c.BatchBytes, 256<<10)
	c.BatchDocuments = cmp.Or(c.BatchDocuments, 128)
	c.PipelineSize = cmp.Or(c.PipelineSize, 16)
	if c.Timeout <= 0 {
		c.Timeout = 5 * time.Second
	}
	return c
}

// dial makes the client of the kind of Redis that the URL names. It does not connect.
func dial(c *Config) (redis.UniversalClient, error) {
	u, err := url.Parse(c.URL)
	if err != nil {
		// url.Error prints the whole URL, which may hold a password.
		return nil, fmt.Errorf("redis url: %w", errors.Unwrap(err))
	}
	if strings.ContainsAny(c.Prefix, "{}") {
		return nil, fmt.Errorf("redis prefix %q: braces are not allowed", c.Prefix)
	}
	scheme, kind, _ := strings.Cut(u.Scheme, "+")
	if scheme != "redis" && scheme != "rediss" && (u.Scheme != "unix") {
		return nil, fmt.Errorf("redis url: scheme %q; want redis, rediss, redis+cluster, redis+sentinel or unix", u.Scheme)
	}
	u.Scheme = scheme
	switch kind {
	case "":
		return dialSingle(c, u.String())
	case "cluster":
		return dialCluster(c, u.String())
	case "sentinel":
		return dialSentinel(c, u.String())
	}
	return nil, fmt.Errorf("redis url: unknown kind %q; want redis+cluster or redis+sentinel", kind)
}

func dialSingle(c *Config, rawURL string) (redis.UniversalClient, error) {
	o, err := redis.ParseURL(rawURL)
	if err != nil {
		return nil, fmt.Errorf("redis url: %w", err)
	}
	if o.Dialer, err = c.nodeDialer(o.TLSConfig); err != nil {
		return nil, err
	}
	o.ReadTimeout, o.WriteTimeout, o.DialTimeout = c.Timeout, c.Timeout, c.Timeout
	o.ContextTimeoutEnabled = true
	o.DisableIdentity = true
	o.MaxRetries, o.DialerRetries = retries, dialerRetries
	o.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}
	o.PoolSize = cmp.Or(c.PoolSize, o.PoolSize)
	l := newLogin(c, credentials{o.Username, o.Password}, inAuthority)
	o.CredentialsProvider = l.get
	client := redis.NewClient(o)
	client.AddHook(l)
	return client, nil
}

func dialCluster(c *Config, rawURL string) (redis.UniversalClient, error) {
	o, err := redis.ParseClusterURL(rawURL)
	if err != nil {
		return nil, fmt.Errorf("redis url: %w", err)
	}
	if o.Dialer, err = c.nodeDialer(o.TLSConfig); err != nil {
		return nil, err
	}
	o.ReadTimeout, o.WriteTimeout, o.DialTimeout = c.Timeout, c.Timeout, c.Timeout
	o.ContextTimeoutEnabled = true
	o.DisableIdentity = true
	o.MaxRetries, o.DialerRetries = retries, dialerRetries
	o.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}
	o.PoolSize = cmp.Or(c.PoolSize, o.PoolSize)
	l := newLogin(c, credentials{o.Username, o.Password}, inAuthority)
	o.CredentialsProvider = l.get
	client := redis.NewClusterClient(o)
	client.AddHook(slotWatch{client})
	client.OnNewNode(func(node *redis.Client) { node.AddHook(l) })
	return client, nil
}

func dialSentinel(c *Config, rawURL string) (redis.UniversalClient, error) {
	o, err := redis.ParseFailoverURL(rawURL)
	if err != nil {
		return nil, fmt.Errorf("redis url: %w", err)
	}
	if o.MasterName == "" {
		return nil, errors.New("redis url: redis+sentinel needs ?master_name=…")
	}
	if o.Dialer, err = c.nodeDialer(o.TLSConfig); err != nil {
		return nil, err
	}
	o.ReadTimeout, o.WriteTimeout, o.DialTimeout = c.Timeout, c.Timeout, c.Timeout
	o.ContextTimeoutEnabled = true
	o.DisableIdentity = true
	o.MaxRetries, o.DialerRetries = retries, dialerRetries
	o.PoolSize = cmp.Or(c.PoolSize, o.PoolSize)
	if o.SentinelPassword != "" {
		newLogin(c, credentials{o.SentinelUsername, o.SentinelPassword}, inAuthority).takeOverSentinels(o)
	}
	l := newLogin(c, credentials{o.Username, o.Password}, inQuery)
	o.CredentialsProvider = l.get
	client := redis.NewFailoverClient(o)
	client.AddHook(l)
	return client, nil
}
