package search

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/embedding"
	"github.com/lanternist/lanternist/internal/text/terms"
	"github.com/lanternist/lanternist/row"
)

// All engines share the types and errors of searches. Other programs use them by these names.

type (
	// Query is what a reader asks of the live generation.
	Query = query.Query
	// Filter is one condition on one field, or a group of filters.
	Filter = query.Filter
	// Op is how a filter compares.
	Op = query.Op
	// Sort is one sort key.
	Sort = query.Sort
	// Near names a place from which distances are measured.
	Near = query.Near
	// Ranges asks for the numbers of documents between bounds.
	Ranges = query.Ranges
	// Restriction limits a search to some documents and fields.
	Restriction = query.Restriction
	// Ranked is an entry of Query.List.
	Ranked = query.Ranked
	// Nearest asks for the documents with the most similar vectors.
	Nearest = query.Nearest
	// FieldType describes one field.
	FieldType = query.FieldType
	// Result is one page.
	Result = query.Result
	// Hit is one document found.
	Hit = query.Hit
	// Facet is the most frequent values of one field.
	Facet = query.Facet
	// Bucket is one value of a facet.
	Bucket = query.Bucket
	// Stats describes the finite values of a number in all matching documents.
	Stats = query.Stats
	// RangeCounts answers Ranges.
	RangeCounts = query.RangeCounts
	// Vectors describes the vectors of the live generation.
	Vectors = query.Vectors
)

// The operators of filters.
const (
	In      = query.In
	Gt      = query.Gt
	Gte     = query.Gte
	Lt      = query.Lt
	Lte     = query.Lte
	Exists  = query.Exists
	Prefix  = query.Prefix
	Group   = query.Group
	Element = query.Element
)

const (
	// DistanceField is the sort key for the distance from Query.Near.
	DistanceField = query.DistanceField
	// ListSize is the most documents that a ranked list has.
	ListSize = query.ListSize
	// WindowMax is how many hits numbered pages reach.
	WindowMax = query.WindowMax
)

var (
	// ErrBadQuery is wrapped by a mistake in a Query. Its text is meant for the reader.
	ErrBadQuery = query.ErrBadQuery
	// ErrCursorExpired is wrapped when the reader must start again at the first page.
	ErrCursorExpired = query.ErrCursorExpired
	// ErrNotReady is wrapped when the view has no live generation yet.
	ErrNotReady = query.ErrNotReady
	// ErrNotPrepared is wrapped if the live generation cannot answer a query under its Restriction.
	ErrNotPrepared = query.ErrNotPrepared
	// ErrOtherEmbedding is wrapped if the live generation does not have the embedding of Query.Nearest.
	ErrOtherEmbedding = query.ErrOtherEmbedding
)

// ParseFilters reads a filter expression, such as "status:paid,shipped total>=100". The error wraps ErrBadQuery.
func ParseFilters(expression string) ([]Filter, error) { return query.ParseFilters(expression) }

// ParseSort reads sort keys, such as "-placed_at,id". The error wraps ErrBadQuery.
func ParseSort(text string) ([]Sort, error) { return query.ParseSort(text) }

// ParseNear reads a field with a place, as in "place:59.91,10.75", and a distance such as "5km", which may be "". It
// returns nil if both are "". The error wraps ErrBadQuery.
func ParseNear(near, within string) (*Near, error) { return query.ParseNear(near, within) }

// ParseRanges reads a field with its bounds, as in "price:0,50,200". The error wraps ErrBadQuery.
func ParseRanges(text string) (Ranges, error) { return query.ParseRanges(text) }

// IsPoint reports whether a column is indexed as a geo_point unless the view gives it another type.
func IsPoint(t *row.Type) bool { return query.IsPoint(t) }

// Fields are the searchable fields of a view in a sink of another program, which answers the same queries.
type Fields struct{ catalog *query.Catalog }

// NewFields returns the fields of a view. A text also has its exact value beside it, as ".keyword".
func NewFields(list []FieldType) *Fields { return &Fields{query.CatalogOf(list)} }

// WithSections returns the fields of a view with a text or an embedding section. Both may be nil.
func (f *Fields) WithSections(text *terms.Settings, vectors *embedding.Settings) *Fields {
	c := *f.catalog
	c.Text, c.Embedding = text, vectors
	return &Fields{&c}
}

// Check returns the query with defaults for what it leaves out, or an error that lists all its problems and wraps
// ErrBadQuery. The conditions of its Restriction keep only the values that their fields can hold; the error is
// ErrNotPrepared if a field cannot be compared. It refuses groups, so each filter of the result is on one field.
func (f *Fields) Check(q Query) (Query, error) {
	p, err := f.catalog.Plan(q)
	if err != nil {
		return q, err
	}
	if slices.ContainsFunc(slices.Concat(p.Filters, p.Granted), query.PlannedFilter.IsGroup) {
		return q, fmt.Errorf("%w: filter: the sink of this view has no groups; write conditions that must all hold", ErrBadQuery)
	}
	if q.Grouping != nil {
		return q, fmt.Errorf("%w: group_by: the sink of this view cannot group; use facets", ErrBadQuery)
	}
	return p.Normalized(), nil
}
