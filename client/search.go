package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// Query is a search. docs/search/search.md describes the syntax of its fields.
type Query struct {
	Text string // the parameter q: words and operators; "" is everything
	// Typed is the parameter text: what a person has typed, without operators. It needs a view with a text section,
	// and excludes Text.
	Typed   string
	Prefix  bool    // the last word of Typed may be incomplete
	Meaning float64 // the share of the vector score, from 0 to 1; see also WaitForVectors

	In []string // the fields in which Text or Typed is looked for; none is all searched fields
	// Boost names a number, such as the sales. The score is multiplied by ln(2 + its value). "" is the boost of the
	// view's text section, and "_none" turns that off.
	Boost string

	Filter string  // conditions: "total>=100 (status:paid | -due:*) items{sku:A qty>5} email~obex"
	Zone   string  // of the dates in Filter and Ranges, and of periods: "Europe/Berlin"; "" is the zone that GroupBy names, or UTC
	Near   *Place  // from which the distance of each hit is measured
	Within float64 // the greatest distance from Near, in metres; 0 is any
	Sort   string  // fields: "-placed_at,id"; also "_score" and "_distance"

	Pin          []string // ids of the documents that come first; they must pass Filter, but need not match the text
	OnlyMatching string   // names a nested list; the daemon removes the elements that Filter does not select from each hit

	Facets          []string // fields whose most frequent values are counted; "attrs.*" stands for the keys of an object
	FacetsByValue   []string // fields of Facets whose values are sorted by value, and not by count
	Stats           []string // fields whose numbers or times are summarized
	Distinct        []string // fields whose different values are counted
	Ranges          []Bounds // fields whose documents are counted by range
	IgnoreOwnFilter []string // fields of Facets, Stats or Ranges that are counted without the conditions on themselves

	GroupBy   string // keys by which the matches are counted, and Stats computed: "country,month(placed_at,Europe/Berlin)"
	GroupSort string // "key", "count" or a statistic: "-sum(total)"; "" is "key"
	GroupSize int    // the most groups; 0 is the daemon's default

	NoDocuments bool // return only totals, facets and groups; it overrides Size
	Size        int  // documents of a page; 0 is the daemon's default
	Page        int  // the number of the page, from 1; it excludes Cursor
	Highlight   bool // return the fragments in which the words were found
	ExactTotal  bool // count all matches, however many
	Approximate bool // Postgres may estimate the counts of more than 10,000 matches
	SinglePage  bool // no further page is needed, so the answer has no cursor
}

// Place is a point on the earth, in degrees, with the field that it is compared with.
type Place struct {
	Field               string
	Latitude, Longitude float64
}

// Bounds divides the values of a field into ranges.
type Bounds struct {
	Field  string
	Values []string // numbers or dates, in ascending order
}

// WaitForVectors makes a search also wait for the vectors of the writes that After names. It needs After and
// Query.Meaning.
func WaitForVectors() Option { return set("vectors", "wait") }

// Result is a page of what was found.
type Result struct {
	Total int64 `json:"total"`
	Exact bool  `json:"exact"` // else Total is a lower bound, or with Approximate an estimate
	// Approximate reports that some counts of Total, Facets and Ranges are estimated from a sample.
	Approximate bool `json:"approximate,omitempty"`
	// Matched is set with Query.Typed. It is "all" if the hits have all words, "some" if no document has them all,
	// and "hybrid" if the hits were also found by meaning.
	Matched    string     `json:"matched"`
	Corrected  string     `json:"corrected"`   // Query.Typed with the corrections that these hits show, or ""
	RankingCut bool       `json:"ranking_cut"` // always false, because all matches are ranked
	Pending    int64      `json:"pending"`     // with Query.Meaning: the view's documents that wait for their vector
	Documents  []Hit      `json:"documents"`
	Facets     []Facet    `json:"facets"`
	Stats      []Stats    `json:"stats"`
	Distinct   []Distinct `json:"distinct,omitempty"`
	Ranges     []Ranges   `json:"ranges"`
	Notes      []string   `json:"notes"`  // warnings, such as about probable mistakes in the query
	Cursor     string     `json:"cursor"` // see Page
	Position   string     `json:"-"`      // see Read

	DeadLetters int `json:"dead_letters,omitempty"` // see Page

	Groups     []Group `json:"groups,omitempty"`      // with Query.GroupBy
	MoreGroups bool    `json:"more_groups,omitempty"` // there are more than Query.GroupSize
	// ApproximateGroups reports that a group may be missing or lack documents. It is never set by Postgres.
	ApproximateGroups bool `json:"approximate_groups,omitempty"`
}

// Hit is a document that was found.
type Hit struct {
	Document
	Score    float64  `json:"score"`    // relevance, when documents are ordered by it
	Distance *float64 `json:"distance"` // from Query.Near, in metres; nil if the document has no place
	// Similarity is the cosine between the vectors of the text and the document; nil if one of them has none.
	Similarity *float64 `json:"similarity"`
	// Highlight has fragments by field. Matches are in <em>, and all other text is escaped for HTML.
	Highlight map[string][]string `json:"highlight"`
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

// Stats summarizes the finite numbers of a field. Min, Max and Avg are nil if Count is 0. Sum and Avg are nil if the sum
// is too large for a float64.
type Stats struct {
	Field string   `json:"field"`
	Count int64    `json:"count"` // of the documents that have a number
	Min   *float64 `json:"min"`
	Max   *float64 `json:"max"`
	Sum   *float64 `json:"sum"`
	Avg   *float64 `json:"avg"`
	// Earliest and Latest replace the numbers if the field is a date or a time.
	Earliest string `json:"earliest,omitempty"`
	Latest   string `json:"latest,omitempty"`
}

// Distinct is the number of different values of a field.
type Distinct struct {
	Field       string `json:"field"`
	Count       int64  `json:"count"`
	Approximate bool   `json:"approximate,omitempty"` // Count is an estimate; never in Postgres
}

// Ranges has the ranges of one field, in ascending order.
type Ranges struct {
	Field  string  `json:"field"`
	Ranges []Range `json:"ranges"`
}

// Range counts the documents with a value from From to below To. The first range has no From, and the last no To.
type Range struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Count int64  `json:"count"`
}

// Search searches a view.
func (c *Client) Search(ctx context.Context, view string, q Query, options ...Option) (*Result, error) {
	query := queryOf(options)
	q.addTo(query)
	r := &Result{}
	header, err := c.call(ctx, http.MethodGet, "/v1/views/"+url.PathEscape(view)+"/search", query, nil, r)
	if err != nil {
		return nil, err
	}
	r.Position = header.Get("Lanternist-Position")
	return r, nil
}

// addTo sets the parameters of the fields that are not zero.
func (q *Query) addTo(query url.Values) {
	for name, value := range map[string]string{
		"q": q.Text, "text": q.Typed, "filter": q.Filter, "sort": q.Sort, "facets": strings.Join(q.Facets, ","),
		"stats": strings.Join(q.Stats, ","), "ignore_own_filter": strings.Join(q.IgnoreOwnFilter, ","),
		"in": strings.Join(q.In, ","), "boost": q.Boost, "group_by": q.GroupBy, "group_sort": q.GroupSort, "zone": q.Zone,
		"only_matching": q.OnlyMatching, "facets_by_value": strings.Join(q.FacetsByValue, ","), "distinct": strings.Join(q.Distinct, ","),
	} {
		if value != "" {
			query.Set(name, value)
		}
	}
	for _, id := range q.Pin {
		query.Add("pin", id)
	}
	for _, bounds := range q.Ranges {
		query.Add("ranges", `"`+pathEscaper.Replace(bounds.Field)+`":`+strings.Join(bounds.Values, ","))
	}
	for name, on := range map[string]bool{
		"prefix": q.Prefix, "highlight": q.Highlight, "exact_total": q.ExactTotal, "approximate": q.Approximate, "single_page": q.SinglePage,
	} {
		if on {
			query.Set(name, "true")
		}
	}
	if q.Meaning != 0 {
		query.Set("meaning", decimal(q.Meaning))
	}
	if q.Near != nil {
		query.Set("near", q.Near.Field+":"+decimal(q.Near.Latitude)+","+decimal(q.Near.Longitude))
	}
	if q.Within != 0 {
		query.Set("within", decimal(q.Within)+"m")
	}
	if q.GroupSize != 0 {
		query.Set("group_size", strconv.Itoa(q.GroupSize))
	}
	if q.NoDocuments {
		query.Set("size", "0")
	} else if q.Size > 0 {
		query.Set("size", strconv.Itoa(q.Size))
	}
	if q.Page != 0 {
		query.Set("page", strconv.Itoa(q.Page))
	}
}

// pathEscaper escapes a path for use between quotes.
var pathEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func decimal(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }
