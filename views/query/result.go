package query

import (
	"encoding/json"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/views/typed"
)

// Hit is one document found.
type Hit struct {
	ID        string
	Version   event.Offset        // of the last write of the document
	Score     *float64            // nil when hits are not ordered by relevance
	Source    json.RawMessage     // the document
	Highlight map[string][]string // fragments by field
	Ignored   []string            // fields with a value that is stored but not indexed: too long, or of another type
	// Definition is the hash of the definition that the document was composed by; "" if it is unknown. Only reads by
	// id set it.
	Definition string
	// NoVector reports that the document has no vector. Only Query.Meaning sets it.
	NoVector bool
}

// Bucket is one value of a facet.
type Bucket struct {
	Value json.RawMessage // a JSON string, number or boolean
	Count int64           // documents that have it
}

// Facet is the most frequent values of one field.
type Facet struct {
	Field   string
	Buckets []Bucket
	Other   int64 // sum of Count over the values that have no bucket

	// Keys reports that the values are the keys of an object; see allKeys.
	Keys  bool
	order *Field // see Sort
}

// Result is one page.
type Result struct {
	Total  int64
	Exact  bool // false: Total is a lower bound, or an estimate
	Hits   []Hit
	Facets []Facet       // in the order of Query.Facets
	Cursor string        // for the next page; "" when this is the last, or the only one asked for
	Took   time.Duration // in the engine
	Notes  []string      // hints for parts of the query that may have been meant otherwise

	Stats  []Stats       // those of Query.Stats, and then of Query.Distinct
	Ranges []RangeCounts // in the order of Query.Ranges
	// Approximate reports that counts are estimates; see Query.Approximate. Total is one of them unless it is exact.
	Approximate bool
	// Grouped is nil without Query.Grouping.
	Grouped *Grouped

	Corrections map[string]string // see typed.Reading.Corrections
	Reading     typed.Reading     // of the step typed.Correct
	Vectors     *Vectors          // see Query.Meaning
}
