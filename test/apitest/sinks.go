package apitest

import (
	"context"

	"github.com/lanternist/lanternist/views/query"
)

// Documents is a cache whose answers the test sets.
type Documents struct {
	OnGet    func(id string) (query.Document, error)
	OnLookup func(lookup, value, after string, limit int) (query.Page, error)
}

// Get calls OnGet.
func (d *Documents) Get(_ context.Context, id string) (query.Document, error) { return d.OnGet(id) }

// Lookup calls OnLookup.
func (d *Documents) Lookup(_ context.Context, lookup, value, after string, limit int) (query.Page, error) {
	return d.OnLookup(lookup, value, after, limit)
}

// Searcher is a search sink whose answers the test sets.
type Searcher struct {
	OnGet    func(id string) (query.Hit, bool, error)
	OnSearch func(q query.Query) (*query.Result, error)
}

// Get calls OnGet.
func (s *Searcher) Get(_ context.Context, id string) (query.Hit, bool, error) { return s.OnGet(id) }

// Search calls OnSearch.
func (s *Searcher) Search(_ context.Context, q query.Query) (*query.Result, error) {
	return s.OnSearch(q)
}
