package route

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/searchbox"
)

// Config configures how the API listens, which clients it answers, and its limits. Zero fields have their defaults.
type Config struct {
	// Listen is host:port. Default 127.0.0.1:8080.
	Listen string
	// Token is what clients must send as "Authorization: Bearer …", except for /healthz, /readyz and the files of the
	// console. It or Access is required when Listen is not a loopback address. Default: none.
	Token string
	// Access finds the principals of other credentials than Token. With it, every route needs its scope, calls are
	// audited, and Token has the scope admin. The nodes of a cluster then also need Token. Default: none.
	Access access.Authenticator
	// Rules returns the current rules of a view, or nil. It is called for each read of a restricted caller. Default: no
	// view has rules.
	Rules func(view string) *rules.Set
	// Policy replaces Rules for views whose definitions can change. Default: the rules fit all generations.
	Policy func(view string) *rules.Policy
	// RulesNeedCredential withholds the views that have rules if there is neither Token nor Access. Default false.
	RulesNeedCredential bool
	// MaxStaleness returns how old documents may be for a caller whose rule compares rows. Default, or 0: no bound.
	MaxStaleness func() time.Duration
	// Reopens reports whether another Server follows at once in the Lobby, and answers waiting reads. Optional.
	Reopens func() bool
	// Tuning returns the current synonyms and other settings of a view's searches. Default: no view has any.
	Tuning func(view string) searchbox.Tuning
	// Embed returns the vector of a searched text. Default: searches by meaning use words alone.
	Embed func(ctx context.Context, settings *embedding.Settings, text string) ([]float32, error)
	// TLSCert and TLSKey are PEM files; both or none. New connections get their present content. Default: none, plain HTTP.
	TLSCert, TLSKey string

	// Prefix is the path under which clients reach the API through a reverse proxy, such as "/lanternist". Links have
	// it, and requests may have it. Default: none.
	Prefix string
	// CORS lists the origins, such as "https://app.example.com", whose web pages may use the API. "*" lets all pages
	// read. Package config checks the entries. Default: none.
	CORS []string
	// Origins returns the present value of CORS, for each request. Default: nil, CORS never changes.
	Origins func() []string

	// Listener is used instead of opening Listen. Run closes it. Default none.
	Listener net.Listener
	// Deployment names the deployment as sinks know it: "<system identifier>/<database>/<slot>". Clients compare it
	// with their configuration. Default none.
	Deployment string

	// Epoch is the source's epoch, "<system identifier>-<timeline>". It names the server that positions belong to.
	// Required.
	Epoch string
	// SourceURL is where to ask for the state of a transaction that a token names. Default: none. Then only
	// transactions that have been read from the log are known.
	SourceURL string
	// RenewableSourceURL replaces SourceURL, and is read again after a refused login. Default: none.
	RenewableSourceURL *secret.Value
	// Version is the program's, for /v1/status and OpenAPI. Default "unknown".
	Version string

	// Wait is how long a request with a token waits if it has no wait=. Default 2s.
	Wait time.Duration
	// MaxWait is the longest wait= that a request may have. Default 30s.
	MaxWait time.Duration
	// MaxWaiters bounds the requests that wait for a token at once; more are answered 503. Default 10,000.
	MaxWaiters int
	// WaitFor is what a read by id with a token waits for if it has no wait_for=. "sink" waits until the sink has the
	// write. "mirror" composes the document if the sink is behind or unavailable. Default "sink".
	WaitFor string
	// MaxComposing bounds the requests that compose documents from the mirror at once; more wait for a free slot or for
	// the sink. Default: half of the processors, and at least 1.
	MaxComposing int
	// MaxStreams bounds the streams of events that are open at once; more are answered 503. Default 256.
	MaxStreams int
	// StreamHeartbeat is the interval between heartbeats of a stream without events. Default 15s.
	StreamHeartbeat time.Duration
	// StreamStall is how long the client of a stream may take to read what was written. Then it is disconnected.
	// Default 30s.
	StreamStall time.Duration
	// MaxLive bounds the open live queries and tickets; more are answered 503. Default 10,000.
	MaxLive int
	// LiveMemory bounds the ids, first results and unsent changes of all live queries, in bytes. Default 256 MiB.
	LiveMemory int64
	// MaxRequests bounds the requests in flight, those that wait and streams included. Default MaxWaiters + MaxStreams
	// + MaxLive + 1,024.
	MaxRequests int
	// MaxConnections bounds the open connections; more wait in the system's queue until one is closed. Half of the
	// files that the process may open is a good value: it leaves the other half to journal, mirror and sinks. Default:
	// no bound.
	MaxConnections int
	// ReadTimeout bounds the time that a sink may take for one answer, after the wait. Default 10s.
	ReadTimeout time.Duration
	// SearchAge is the maximum age of the index that a search without a token sees. If the index is older, one search
	// refreshes it for all. Default 1s.
	SearchAge time.Duration
	// PageSize is the size of a page if the request has no limit=. Default 100. Searches use 20.
	PageSize int
	// MaxPageSize is the largest limit= that a request may have. Default 1,000.
	MaxPageSize int
	// StopTimeout bounds how long the server waits for requests in flight when it stops. Default 5s.
	StopTimeout time.Duration
}

// Bounds of a connection, which cannot be configured.
const (
	ReadHeaderTimeout   = 5 * time.Second
	ReadBodyTimeout     = 10 * time.Second
	idleTimeout         = 2 * time.Minute
	StrangerIdleTimeout = 5 * time.Second // replaces idleTimeout until the client has sent a valid credential
	MaxHeaderBytes      = 32 << 10
	MaxBodyBytes        = 64 << 10
)

// WithDefaults returns the configuration with the defaults in its zero fields.
func (c Config) WithDefaults() Config {
	c.Listen = cmp.Or(c.Listen, "127.0.0.1:8080")
	c.Wait = cmp.Or(c.Wait, 2*time.Second)
	c.MaxWait = cmp.Or(c.MaxWait, 30*time.Second)
	c.MaxWaiters = cmp.Or(c.MaxWaiters, 10_000)
	c.WaitFor = cmp.Or(c.WaitFor, FromSink)
	c.MaxComposing = cmp.Or(c.MaxComposing, max(1, runtime.GOMAXPROCS(0)/2))
	c.MaxStreams = cmp.Or(c.MaxStreams, 256)
	c.StreamHeartbeat = cmp.Or(c.StreamHeartbeat, 15*time.Second)
	c.StreamStall = cmp.Or(c.StreamStall, 30*time.Second)
	c.MaxLive = cmp.Or(c.MaxLive, 10_000)
	c.LiveMemory = cmp.Or(c.LiveMemory, 256<<20)
	c.MaxRequests = cmp.Or(c.MaxRequests, c.MaxWaiters+c.MaxStreams+c.MaxLive+1024)
	c.ReadTimeout = cmp.Or(c.ReadTimeout, 10*time.Second)
	c.SearchAge = cmp.Or(c.SearchAge, time.Second)
	c.PageSize = cmp.Or(c.PageSize, 100)
	c.MaxPageSize = cmp.Or(c.MaxPageSize, 1000)
	c.StopTimeout = cmp.Or(c.StopTimeout, 5*time.Second)
	c.Version = cmp.Or(c.Version, "unknown")
	c.Wait = min(c.Wait, c.MaxWait)
	c.PageSize = min(c.PageSize, c.MaxPageSize)
	return c
}

// Validate returns an error that names every problem of the configuration.
func (c Config) Validate() error {
	c = c.WithDefaults()
	var errs []error
	if c.Epoch == "" {
		errs = append(errs, errors.New("http: the source's epoch is not known"))
	}
	if c.Epoch != "" && !validEpoch(c.Epoch) {
		errs = append(errs, fmt.Errorf("http: epoch %q is not <system identifier>-<timeline>", c.Epoch))
	}
	host, _, err := net.SplitHostPort(c.Listen)
	if err != nil {
		errs = append(errs, fmt.Errorf("http.listen: %w", err))
	} else if !c.Authenticates() && !isLoopback(host) {
		errs = append(errs, fmt.Errorf("http.listen: %s can be reached from other machines: set http.token, or listen on 127.0.0.1", c.Listen))
	}
	return errors.Join(errs...)
}

// Authenticates reports whether clients need a credential.
func (c *Config) Authenticates() bool { return c.Token != "" || c.Access != nil }

// ReadLimit reads limit=. Its error is a Problem.
func (c *Config) ReadLimit(limit int) (int, error) {
	if limit == 0 {
		return c.PageSize, nil
	}
	if limit > c.MaxPageSize {
		return 0, BadQuery("limit", limit, "want at most %d", c.MaxPageSize)
	}
	return limit, nil
}

// ReadWait reads wait=. Its error is a Problem.
func (c *Config) ReadWait(text string) (time.Duration, error) {
	if text == "" {
		return c.Wait, nil
	}
	d, err := parseWait(text)
	if err != nil {
		return 0, BadQuery("wait", text, "%v", err)
	}
	if d > c.MaxWait {
		return 0, BadQuery("wait", text, "want at most %v", c.MaxWait)
	}
	return d, nil
}

func parseWait(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, errors.New("want a duration such as 500ms or 2s")
	}
	return d, nil
}

// ReadToken reads after=, and refuses tokens of another epoch. Its error is a Problem.
func (c *Config) ReadToken(text string) (Token, error) {
	token, err := ParseToken(text)
	if err != nil {
		return Token{}, BadQuery("after", text, "%v", err)
	}
	if token.Epoch != "" && token.Epoch != c.Epoch {
		p := NewProblem(codeTokenObsolete, "the token is of epoch %s, but the source is at epoch %s: discard the token", token.Epoch, c.Epoch)
		p.Wanted = text
		return Token{}, p
	}
	token.LSN = pgconnect.TrimPageHeader(token.LSN)
	return token, nil
}

// TokenAt returns the token of a position.
func (c *Config) TokenAt(lsn pglogrepl.LSN) string { return Token{LSN: lsn, Epoch: c.Epoch}.String() }

// isLoopback reports whether a host can only be reached from this machine. No host means all addresses.
func isLoopback(host string) bool {
	if host == "localhost" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}

// The places that a document is read from: the values of wait_for, and of the header Lanternist-Read-From.
const (
	FromSink   = "sink"
	FromMirror = "mirror"
)

// PolicyOf returns the current policy of a view, or nil.
func (c *Config) PolicyOf(view string) *rules.Policy {
	switch {
	case c.Policy != nil:
		return c.Policy(view)
	case c.Rules != nil:
		return rules.PolicyOf(c.Rules(view))
	}
	return nil
}
