package search

import (
	"compress/gzip"
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elastic/elastic-transport-go/v8/elastictransport"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Client is a connection to one Elasticsearch cluster, shared by all its stores. It is safe for concurrent use.
type Client struct {
	cfg       Config
	nodes     *nodes
	http      outgoing.Transport
	size      *sink.WriteSize
	pushbacks atomic.Uint64 // times that the cluster had no room
	outsizes  outsizes
	buffers   sync.Pool // *chunk
	searches  *query.Share
	cursors   *cursorSet
	longSorts longSorts
	shared    sync.WaitGroup          // requests that several callers wait for
	product   atomic.Pointer[product] // nil before the server has answered
	life      context.Context         // of the shared requests
	end       context.CancelFunc
	creating  chan struct{} // has an element for each index that is being created
	listings  *joiner[viewNames, map[string]indexState]
	settings  *joiner[indexSettings, struct{}]
	aliases   *joiner[[]aliasAction, []aliasResult]
	terms     *joiner[string, struct{}]
	closing   sync.Once
	closed    error // what Close returned

	outsizePatience time.Duration

	origins sync.Map // by the hash of a definition; see Store.origin
}

// searchesMax is how many searches run at once. It is below the queue of a node, which has 1,000 or more.
const searchesMax = 256

// NewClient makes a client. It reads the CA file and the configuration of AWS; it does not connect.
func NewClient(cfg Config) (*Client, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	connections, err := cfg.transport()
	if err != nil {
		return nil, err
	}
	c := &Client{
		cfg:  cfg,
		http: connections, searches: query.NewShare(searchesMax),
		size:    sink.NewWriteSize(bulkBytesLeast, bulkBytesStart, cfg.BulkBytes),
		cursors: newCursorSet(cfg.MaxCursors), outsizePatience: outsizePatience, creating: make(chan struct{}, createAtOnce),
	}
	c.listings = &joiner[viewNames, map[string]indexState]{client: c, send: c.listIndices}
	c.settings = &joiner[indexSettings, struct{}]{client: c, send: c.changeSettings}
	c.aliases = &joiner[[]aliasAction, []aliasResult]{client: c, send: c.changeAliases}
	c.terms = &joiner[string, struct{}]{client: c, send: c.createTermsOnce}
	urls := make([]*url.URL, len(cfg.URLs))
	names := make([]string, len(cfg.URLs))
	for i, text := range cfg.URLs {
		u, err := url.Parse(text)
		if err != nil {
			return nil, validURL(text)
		}
		u.Path = strings.TrimRight(u.Path, "/")
		u.User = nil // loginTransport adds the login
		urls[i], names[i] = u, (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
	}
	sender, err := signed(c.http, cfg.AWSRegion)
	if err != nil {
		return nil, err
	}
	c.life, c.end = context.WithCancel(context.Background())
	login := &loginTransport{next: sender, cfg: &c.cfg, nodes: urls}
	pool := &nodePool{login: login, life: c.life, probeTimeout: 2 * time.Second, health: make([]nodeHealth, len(urls)), turn: -1}
	options := []elastictransport.Option{
		elastictransport.WithURLs(urls...),
		elastictransport.WithTransport(login),
		elastictransport.WithConnectionPoolFunc(func([]*elastictransport.Connection, elastictransport.Selector) elastictransport.ConnectionPool {
			return pool
		}),
		elastictransport.WithUserAgent("lanternist"),
	}
	// A failed request is repeated at once on another node. Repeating it on the same node is left to the caller, which
	// has a backoff.
	if len(urls) == 1 {
		options = append(options, elastictransport.WithDisableRetry())
	} else {
		options = append(options, elastictransport.WithMaxRetries(len(urls)-1), elastictransport.WithRetryOnError(pool.failed))
	}
	if cfg.Compress {
		options = append(options, elastictransport.WithCompression(gzip.BestSpeed))
	}
	// The root package of go-elasticsearch would do the same, but would add hundreds of unused packages to the build.
	transport, err := elastictransport.NewClient(options...)
	if err != nil {
		return nil, fmt.Errorf("elasticsearch: %w", err)
	}
	c.nodes = &nodes{Client: transport, pool: pool, names: strings.Join(names, ", ")}
	return c, nil
}

// WriteBytes returns the current size of a bulk request, in bytes.
func (c *Client) WriteBytes() int { return c.size.Bytes() }

// transport returns the pool of connections to the nodes.
func (c Config) transport() (outgoing.Transport, error) {
	fingerprint, err := hex.DecodeString(c.fingerprint())
	if err != nil {
		return nil, fmt.Errorf("elasticsearch: fingerprint: %w", err)
	}
	trust, err := outgoing.TLS{CAFile: c.CAFile, Fingerprint: fingerprint, Insecure: c.Insecure}.Trust()
	if err != nil {
		return nil, fmt.Errorf("elasticsearch: %w", err)
	}
	return outgoing.Options{
		Dial:            (&net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second}).DialContext,
		IdleConnections: 64, NoHTTP2: true, NoCompression: !c.Compress, BufferBytes: 64 << 10,
	}.TransportTrusting(trust), nil
}

// Store returns the store of one view in the cluster. It derives the mapping and sends nothing.
func (c *Client) Store(view *views.View) *Store {
	s := defined(c, view)
	s.known(view.Hash())
	return s
}

// Close waits for the shared requests in progress and closes the points in time of cursors, as long as ctx allows. Then
// it closes the connections. The client cannot be used afterwards. Closing it again only returns the same error.
func (c *Client) Close(ctx context.Context) error {
	c.closing.Do(func() {
		defer context.AfterFunc(ctx, c.end)()
		c.shared.Wait()
		c.end()
		for _, id := range c.cursors.drain() {
			if c.closePointInTime(ctx, id) != nil {
				break // the cluster cannot be reached; it closes them when they expire
			}
		}
		c.closed = c.nodes.Close(context.WithoutCancel(ctx))
		c.http.CloseIdleConnections()
	})
	return c.closed
}
