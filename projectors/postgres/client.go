package postgres

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/words"
)

// Client is a pool of connections to the schema that holds the views. It is safe for concurrent use.
type Client struct {
	cfg  Config
	pool *pool
	log  *slog.Logger

	refusal   atomic.Pointer[string] // the last one of Config.Pin; may be nil
	pushbacks atomic.Uint64
	writers   chan int // slots of _writers that no write uses
	searches  *query.Share

	slow       time.Duration       // slowSearch, except in tests
	longReader time.Duration       // the constant, except in tests
	readers    sync.Map            // by view, when the transactions began that yieldToReaders saw last
	reindexing *semaphore.Weighted // one view at a time changes its indexes
	layouts    sync.RWMutex        // keeps Open from giving writers a layout that storeLayout has replaced

	mu   sync.Mutex
	open map[string]*generation // by identity, those that this process writes
}

// NewClient checks the configuration. It connects when it is first used.
func NewClient(cfg Config, log *slog.Logger) (*Client, error) {
	cfg = cfg.withDefaults()
	c := &Client{cfg: cfg, log: orDiscard(log), open: map[string]*generation{}, slow: slowSearch, reindexing: semaphore.NewWeighted(1)}
	c.longReader = longReader
	c.writers = make(chan int, max(1, cfg.Connections/2))
	for slot := range cap(c.writers) {
		c.writers <- slot
	}
	readers := cfg.Connections - cap(c.writers)
	c.searches = query.NewShare(max(1, readers-max(1, readers/4))) // the other readers read by id, and look up
	var err error
	if c.pool, err = newPool(cfg, c.admit); err != nil {
		return nil, err
	}
	return c, nil
}

// Close closes all connections.
func (c *Client) Close() error {
	c.pool.Close()
	return nil
}

// Schema returns the schema that holds the tables and the SQL views.
func (c *Client) Schema() string { return c.cfg.Schema }

// WriteBytes returns 0: the projector decides how large a write is.
func (c *Client) WriteBytes() int { return 0 }

// Ping returns an error if the server does not answer.
func (c *Client) Ping(ctx context.Context) error {
	return classify(c.pool.Ping(ctx))
}

// bounded returns the context of a statement that reads or writes documents.
func (c *Client) bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, c.cfg.Timeout)
}

// table writes the name of a table of the schema as SQL.
func (c *Client) table(name string) string { return quote(c.cfg.Schema, name) }

// Store returns the store of a view. A process must have only one for each view.
func (c *Client) Store(view View) *Store {
	return newStore(c, view)
}

// Generations returns the generations of a view whose definition no longer exists.
func (c *Client) Generations(ctx context.Context, view string) ([]sink.Info, error) {
	return c.Store(named(view)).Generations(ctx)
}

// Drop removes a view whose definition no longer exists.
func (c *Client) Drop(ctx context.Context, view string) error {
	return c.Store(named(view)).Drop(ctx)
}

// DropUnder is Drop for the holder of the view's lease. It fences the view first.
func (c *Client) DropUnder(ctx context.Context, view string, lease sink.Lease) error {
	s := c.Store(named(view))
	if err := sink.Fence(ctx, s, lease); err != nil {
		return err
	}
	return s.Drop(ctx)
}

// View is what a Store needs of a view.
type View interface {
	Name() string
	Hash() string
	Fields() []views.Field
	Search() *views.SearchOptions
	Cache() *views.CacheOptions
	Postgres() *views.PostgresOptions
	Text() *words.Settings
	Embedding() *embedding.Settings
	Contains() []string
	Prepared() bool
	Schemas() []*row.Schema
}

// named is a view whose definition no longer exists.
type named string

func (n named) Name() string                   { return string(n) }
func (named) Hash() string                     { return "" }
func (named) Fields() []views.Field            { return nil }
func (named) Search() *views.SearchOptions     { return nil }
func (named) Cache() *views.CacheOptions       { return nil }
func (named) Postgres() *views.PostgresOptions { return nil }
func (named) Text() *words.Settings            { return nil }
func (named) Embedding() *embedding.Settings   { return nil }
func (named) Contains() []string               { return nil }
func (named) Prepared() bool                   { return false }
func (named) Schemas() []*row.Schema           { return nil }
