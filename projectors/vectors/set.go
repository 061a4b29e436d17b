// Package vectors calls the services that compute vectors, in OpenAI's format, and keeps their results in a Store.
//
// Services differ in how they report errors, and some ignore the name of the model. So the package sends a fixed text,
// the probe. If the probe works after a request was refused, a text of that request is at fault. If the probe's vector
// changes, the service has another model. A failure such as 503 needs more evidence; see suspect.
//
// Invariants:
//   - Every returned vector has the configured number of finite values, which are not all zero.
//   - No error has the key or the URL's path.
//
// Package projectors decides which texts are embedded, and repeats what has failed.
package vectors

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/lru"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/views/embedding"
)

// cachedQueries is how many vectors of queries a Set keeps.
const cachedQueries = 1000

// Config configures one embedder.
type Config struct {
	URL               string        // before /embeddings
	Key               string        // "" sends none
	CAFile            string        // the PEM file of the trusted authorities; "" for the system's
	Batch             int           // texts in one request, at least 1
	Concurrency       int           // requests for documents at once, at least 1
	RequestsPerMinute int           // 0 is no limit
	QueryTimeout      time.Duration // of each request of Query, with its wait for the rate
	// Personal means that texts may be personal. Errors then do not repeat the service's message, which may quote one.
	Personal bool
	// Renewable is read again when the service answers 401 or 403.
	Renewable Secrets
}

// Secrets has the renewable values of Config.URL and Config.Key. Each may be nil.
type Secrets struct{ URL, Key *secret.Value }

// Set has the embedders of a process. It is safe for concurrent use.
type Set struct {
	lookup func(name string) (Config, bool)

	mu      sync.Mutex
	clients map[string]*client
	models  map[string]*model // by embedding hash
	queries lru.Cache[[sha256.Size]byte, []float32]
}

// NewSet returns a set that calls lookup before each use of an embedder, so the configuration may change at any time.
func NewSet(lookup func(name string) (Config, bool)) *Set {
	s := &Set{lookup: lookup, clients: map[string]*client{}, models: map[string]*model{}}
	s.Forget()
	return s
}

// Forget drops the cached vectors of queries.
func (s *Set) Forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queries = lru.New[[sha256.Size]byte, []float32](cachedQueries)
}

// caller is an embedder with one of its models.
type caller struct {
	*client
	secrets  Secrets
	model    *model
	settings *embedding.Settings
	query    bool // its requests come first
	once     bool // a failed request is not repeated
}

func (s *Set) caller(settings *embedding.Settings, query bool) (caller, error) {
	name := settings.Embedder
	cfg, ok := s.lookup(name)
	if !ok {
		return caller{}, fmt.Errorf("the configuration has no embedder %q; add it to embedders", name)
	}
	secrets := cfg.Renewable
	cfg.Renewable = Secrets{} // other pointers must not replace the client, which has the state of the limits
	m := s.model(settings)
	s.mu.Lock()
	defer s.mu.Unlock()
	if was := s.clients[name]; was == nil || was.cfg != cfg {
		if was != nil {
			was.http.CloseIdleConnections()
		}
		s.clients[name] = newClient(name, cfg)
	}
	return caller{client: s.clients[name], secrets: secrets, model: m, settings: settings, query: query}, nil
}

func (s *Set) model(settings *embedding.Settings) *model {
	hash := settings.Hash()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.models[hash] == nil {
		s.models[hash] = &model{suspects: lru.New[[sha256.Size]byte, suspect](suspectsMax)}
	}
	return s.models[hash]
}

// Query returns the vector of a searched text, which the caller must not change. It sends no request while
// the model is known to have changed.
func (s *Set) Query(ctx context.Context, settings *embedding.Settings, text string) ([]float32, error) {
	c, err := s.caller(settings, true)
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256([]byte(settings.Hash() + text))
	s.mu.Lock()
	vector, cached := s.queries.Get(key)
	s.mu.Unlock()
	if cached {
		return vector, nil
	}
	late := fmt.Errorf("no answer within %v; raise embedders.%s.query_timeout if that is normal", c.cfg.QueryTimeout, c.name)
	probing, stop := context.WithTimeoutCause(ctx, c.cfg.QueryTimeout, late)
	defer stop()
	if err := c.probeIfDue(probing); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.cfg.QueryTimeout, late)
	defer cancel()
	vectors, err := c.embed(ctx, []string{text})
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queries.Put(key, vectors[0], 1)
	return vectors[0], nil
}
