package query

import "cmp"

// Union selects the matches of Query.Typed and some more documents. Query.List then only gives scores.
type Union struct {
	IDs []string // of the further documents; not nil
	// OnlyListed leaves out the documents that List lacks, so that no words are scored. Otherwise a match of Typed scores
	// at least UnlistedWeight times its score by words.
	OnlyListed bool
}

const (
	// UnlistedWeight puts the matches that Query.List lacks after the others. As a power of two, it keeps their order.
	UnlistedWeight = 0x1p-40
	// UnlistedScoreMax is a score that none of them reaches, even with a boost.
	UnlistedScoreMax = 1e-4
)

// HasUnlisted reports whether documents can match that a non-nil List lacks.
func (q *Query) HasUnlisted() bool { return q.Union != nil && !q.Union.OnlyListed }

// PageSize returns Size, or its default.
func (q *Query) PageSize() int { return cmp.Or(q.Size, sizeDefault) }

// Enlarge adds n hits to the page, up to the limit of its size.
func (q *Query) Enlarge(n int) { q.Size = min(q.PageSize()+n, sizeMax) }
