package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/docpath"
)

// Document is one document of a view.
type Document struct {
	ID      string          `json:"id"`
	Version uint64          `json:"version"`  // the journal offset that it was written with
	Body    json.RawMessage `json:"document"` // as the view declares it
	// Outdated reports that a newer version of the document is a dead letter, or was discarded.
	Outdated bool `json:"outdated,omitempty"`
}

// Option sets a parameter of a request, such as how new the answer must be.
type Option func(url.Values)

// After makes the answer reflect everything that committed before a token: one of Token, or the Position of an earlier
// answer. "" means no token.
func After(token string) Option { return set("after", token) }

// Within bounds how long the daemon waits until the view reflects that, before the answer is ErrStale. Default 2s, at
// most 30s.
func Within(d time.Duration) Option { return set("wait", d.String()) }

// RowVersion makes a document by id show at least this version of its root row, in the field that the view declares as
// its version.
func RowVersion(n int64) Option { return set("min_row_version", strconv.FormatInt(n, 10)) }

// WaitForMirror lets Get, Sync and AppendAndRead answer from the daemon's mirror if the sink is behind or unavailable.
// The answer then does not prove that the sink has the write. It overrides the daemon's setting http.wait_for.
func WaitForMirror() Option { return set("wait_for", "mirror") }

// WaitForSink makes Get, Sync and AppendAndRead wait until the sink has the write. It overrides the daemon's setting
// http.wait_for.
func WaitForSink() Option { return set("wait_for", "sink") }

// Fields makes Get, Lookup and Search return only these paths of documents, such as "name" and "brand.name". It does
// not apply to the lookups of a view that has a lookup by a field called "fields".
func Fields(paths ...string) Option { return set("fields", strings.Join(paths, ",")) }

func set(name, value string) Option {
	return func(query url.Values) {
		if value != "" {
			query.Set(name, value)
		}
	}
}

func queryOf(options []Option) url.Values {
	query := url.Values{}
	for _, o := range options {
		o(query)
	}
	return query
}

// Read is a document, with the position that the answer reflects.
type Read struct {
	Document
	Position string // a token for the next request: of this view or another
	// FromMirror is true if the daemon has composed the document. The sink may then not have it yet.
	FromMirror bool
}

// fromMirror reports whether the documents of an answer were composed from the mirror.
func fromMirror(header http.Header) bool { return header.Get("Lanternist-Read-From") == "mirror" }

// Get reads a document by id. It returns ErrNotFound if the view has no document with this id.
func (c *Client) Get(ctx context.Context, view, id string, options ...Option) (*Read, error) {
	r, query := &Read{ID: id}, queryOf(options)
	header, err := c.call(ctx, http.MethodGet, docpath.Of(view, id, query), query, nil, &r.Body)
	if err != nil {
		return nil, err
	}
	r.Position, r.FromMirror = header.Get("Lanternist-Position"), fromMirror(header)
	r.Outdated = header.Get("Lanternist-Outdated") == "true"
	r.Version, err = strconv.ParseUint(header.Get("Lanternist-Version"), 10, 64)
	return r, err
}

// Page is some of the documents that were asked for.
type Page struct {
	Documents []Document `json:"documents"`
	Cursor    string     `json:"cursor"` // for the next page, with Cursor; "" on the last page
	Position  string     `json:"-"`      // see Read
	// DeadLetters counts the view's documents that could not be written. The page lacks them.
	DeadLetters int      `json:"dead_letters,omitempty"`
	Notes       []string `json:"notes,omitempty"` // warnings
}

// Cursor continues where the previous page ended. All other parameters must be those of that request.
func Cursor(cursor string) Option { return set("cursor", cursor) }

// Limit bounds the documents of a page of a lookup, 100 by default and 1,000 at most.
func Limit(n int) Option { return set("limit", strconv.Itoa(n)) }

// Lookup reads the documents that match a lookup of the view, ordered by id. fields has a value for each field of the
// lookup.
func (c *Client) Lookup(ctx context.Context, view string, fields map[string]string, options ...Option) (*Page, error) {
	query := queryOf(options)
	for name, value := range fields {
		query.Set(name, value)
	}
	p := &Page{}
	header, err := c.call(ctx, http.MethodGet, "/v1/views/"+url.PathEscape(view), query, nil, p)
	if err != nil {
		return nil, err
	}
	p.Position = header.Get("Lanternist-Position")
	return p, nil
}
