package search

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Config configures how Elasticsearch is reached and written to. Secrets are given resolved; they are never part of an
// error or a log line.
type Config struct {
	// URLs of the nodes, tried in turn. A user and password in a URL are used for that node.
	// Default: http://localhost:9200.
	URLs []string
	// Username and Password for basic authentication. Default: none.
	Username string
	Password string
	// APIKey is an encoded API key ("id:key" in base64). It takes the place of Username and Password. Default: none.
	APIKey string
	// AWSRegion is the region of a domain of Amazon OpenSearch Service. If it is set, requests are signed with the
	// credentials that the tools of AWS would use. Default: none.
	AWSRegion string
	// CAFile is a PEM file with the certificate authorities to trust instead of the system's. Default: none.
	CAFile string
	// Fingerprint is the SHA-256 in hexadecimal of a certificate of the node's chain; nothing else of the chain is
	// checked then. Default: none.
	Fingerprint string
	// Insecure accepts any certificate. Default: false.
	Insecure bool

	// Prefix begins the name of every index and alias. Default: "".
	Prefix string
	// GCDeletes is how long Elasticsearch remembers the version of a deleted document (index.gc_deletes). An older
	// write that arrives within this time does not restore the document, unless the shard was restarted or moved.
	// Default: 1h.
	GCDeletes time.Duration

	// BulkBytes is the largest body of one bulk request, apart from a single larger document. The size in use adapts
	// below it. At least 64 KiB, at most 64 MiB. Default: 8 MiB.
	BulkBytes int
	// BulkWorkers is how many bulk requests of one Write may be in flight. Default: 2.
	BulkWorkers int
	// BulkTimeout bounds one bulk request. Default: 60s.
	BulkTimeout time.Duration
	// Timeout bounds every other request. Default: 30s.
	Timeout time.Duration
	// Compress sends request bodies in gzip and asks for answers in gzip: less network for more CPU. Default: false.
	Compress bool

	// Circuit is the circuit breaker of the projectors that write to the cluster. While it is open for readers, they
	// are refused at once. Default: none.
	Circuit *sink.Circuit

	// CursorTTL is how long a cursor stays valid after each page: the keep-alive of its point in time. At most 10m.
	// Default: 2m.
	CursorTTL time.Duration
	// MaxCursors is how many points in time may be open for cursors. Beyond it, the least recently used one is closed,
	// and its cursor expires. Default: 200.
	MaxCursors int

	// RenewableURLs, RenewablePassword and RenewableAPIKey are read again when a node answers 401 or 403. The first has
	// URLs, separated by commas; only their logins are used. Default: none.
	RenewableURLs, RenewablePassword, RenewableAPIKey *secret.Value
}

const (
	bulkBytesMin = 64 << 10
	// bulkBytesLeast is the smallest size in use. A larger document is sent alone.
	bulkBytesLeast = 4 << 10
	bulkBytesStart = 1 << 20
	bulkBytesMax   = 64 << 20
	cursorTTLMax   = 10 * time.Minute
)

// withDefaults returns the configuration with defaults for everything that is not set.
func (c Config) withDefaults() Config {
	if len(c.URLs) == 0 {
		c.URLs = []string{"http://localhost:9200"}
	}
	c.GCDeletes = cmp.Or(c.GCDeletes, time.Hour)
	c.BulkBytes = cmp.Or(c.BulkBytes, 8<<20)
	c.BulkWorkers = cmp.Or(c.BulkWorkers, 2)
	c.BulkTimeout = cmp.Or(c.BulkTimeout, time.Minute)
	c.Timeout = cmp.Or(c.Timeout, 30*time.Second)
	c.CursorTTL = cmp.Or(c.CursorTTL, 2*time.Minute)
	c.MaxCursors = cmp.Or(c.MaxCursors, 200)
	return c
}

// validPrefix matches what an index name may begin with: lower case, and no character that Elasticsearch reserves.
var validPrefix = regexp.MustCompile(`^([a-z0-9][a-z0-9_.-]*)?$`)

var validFingerprint = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)

var validRegion = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-\d+$`)

// validate reports every mistake at once.
func (c Config) validate() error {
	var errs []error
	add := func(format string, args ...any) { errs = append(errs, fmt.Errorf("elasticsearch: "+format, args...)) }
	for _, u := range c.URLs {
		if err := validURL(u); err != nil {
			errs = append(errs, err)
		}
	}
	if c.Password != "" && c.Username == "" && c.APIKey == "" {
		add("password without username")
	}
	if c.AWSRegion != "" && !validRegion.MatchString(c.AWSRegion) {
		add("aws_region %q: want a region such as eu-west-1", c.AWSRegion)
	}
	if c.AWSRegion != "" && (c.Username != "" || c.APIKey != "" || slices.ContainsFunc(c.URLs, hasUser)) {
		add("aws_region signs requests, so they cannot have a user or an API key: remove one of them")
	}
	if fp := c.fingerprint(); fp != "" && !validFingerprint.MatchString(fp) {
		add("fingerprint is not a SHA-256 in hexadecimal")
	}
	if !validPrefix.MatchString(c.Prefix) {
		add("prefix %q: want lower case letters, digits, _ . and -, beginning with a letter or digit", c.Prefix)
	}
	if c.BulkBytes < bulkBytesMin || c.BulkBytes > bulkBytesMax {
		add("bulk bytes %d: want %d to %d", c.BulkBytes, bulkBytesMin, bulkBytesMax)
	}
	if c.BulkWorkers < 1 || c.BulkWorkers > 64 {
		add("bulk workers %d: want 1 to 64", c.BulkWorkers)
	}
	if c.CursorTTL < time.Second || c.CursorTTL > cursorTTLMax {
		add("cursor TTL %s: want 1s to %s", c.CursorTTL, cursorTTLMax)
	}
	if c.MaxCursors < 1 {
		add("max cursors %d: want at least 1", c.MaxCursors)
	}
	if c.GCDeletes < 0 || c.Timeout < 0 || c.BulkTimeout < 0 {
		add("a duration is negative")
	}
	return errors.Join(errs...)
}

// validURL returns an error if a URL is wrong. The error does not repeat a password in it.
func validURL(text string) error {
	u, err := url.Parse(text)
	if err != nil {
		return fmt.Errorf("elasticsearch: url is not a URL: %w", outgoing.WithoutURL(err))
	}
	if (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return fmt.Errorf("elasticsearch: url %s: want http://host:port or https://host:port", u.Redacted())
	}
	if strings.Contains(u.Hostname(), ".aoss.") {
		return fmt.Errorf("elasticsearch: url %s is a collection of OpenSearch Serverless, which cannot refresh an index "+
			"on request, as promotions and tokens require: use a domain of Amazon OpenSearch Service", u.Redacted())
	}
	return nil
}

// hasUser reports whether a URL has a user.
func hasUser(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.User != nil
}

// fingerprint returns Fingerprint without the colons that some tools print.
func (c Config) fingerprint() string { return strings.ReplaceAll(c.Fingerprint, ":", "") }
