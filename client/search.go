package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// Query is a search. docs/search.md describes the syntax of its fields.
type Query struct {
	Text   string   // words; "" is everything
	Filter string   // conditions: "status:paid total>=100"
	Sort   string   // fields: "-placed_at,id"
	Facets []string // fields whose most frequent values are counted
	Size   int      // documents of a page; 0 is the daemon's default
}

// Result is a page of what was found.
type Result struct {
	Total     int64   `json:"total"`
	Exact     bool    `json:"exact"` // else there are at least Total
	Documents []Hit   `json:"documents"`
	Facets    []Facet `json:"facets"`
	Cursor    string  `json:"cursor"` // see Page
	Position  string  `json:"-"`      // see Read
}

// Hit is a document that was found.
type Hit struct {
	Document
	Score float64 `json:"score"` // relevance, when documents are ordered by it
}

// Facet is the most frequent values of a field.
type Facet struct {
	Field  string `json:"field"`
	Values []struct {
		Value json.RawMessage `json:"value"`
		Count int64           `json:"count"`
	} `json:"values"`
	Other int64 `json:"other"` // occurrences of other values
}

// Search searches a view.
func (c *Client) Search(ctx context.Context, view string, q Query, options ...Option) (*Result, error) {
	query := queryOf(options)
	for name, value := range map[string]string{"q": q.Text, "filter": q.Filter, "sort": q.Sort, "facets": strings.Join(q.Facets, ",")} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if q.Size > 0 {
		query.Set("size", strconv.Itoa(q.Size))
	}
	r := &Result{}
	header, err := c.call(ctx, http.MethodGet, "/v1/views/"+url.PathEscape(view)+"/search", query, nil, r)
	if err != nil {
		return nil, err
	}
	r.Position = header.Get("Lanternist-Position")
	return r, nil
}
