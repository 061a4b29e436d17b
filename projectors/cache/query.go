package cache

import "github.com/lanternist/lanternist/internal/query"

// All sinks share the types and errors of reads. Other programs use them by these names.

// Document is a document as Redis holds it.
type Document = query.Document

// Page is some of the documents of a lookup.
type Page = query.Page

// PageBytes bounds the documents of a page, in bytes; a page has at least one.
const PageBytes = query.PageBytes

// ErrNotFound means that a document does not exist.
var ErrNotFound = query.ErrNotFound

// ErrUnavailable means that the view cannot be read from Redis now: no generation is live yet, or Redis has lost data.
// This ends by itself, unless the error also wraps ErrEvicts.
var ErrUnavailable = query.ErrUnavailable

// ErrNoLookup means that the live generation has no such lookup: the view does not declare it, or is being rebuilt with
// it.
var ErrNoLookup = query.ErrNoLookup
