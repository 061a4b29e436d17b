package search

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/textquery"
	"github.com/lanternist/lanternist/internal/text/typed"
)

// Query is what a reader asks of the live generation. The zero value asks for the first documents in no special order.
type Query struct {
	// Text is searched for in all text and keyword fields: every word must occur, "…" is a phrase, word* a prefix,
	// -word must not occur, | is or (Elasticsearch's simple_query_string). Default: everything matches.
	Text string
	// Filters must all hold. Those on fields of the same nested list must hold for one and the same element of it.
	Filters []Filter
	// Sort orders the hits. Default: relevance when there is Text, else the order of the index.
	Sort []Sort
	// Facets are fields whose most frequent values are counted over everything that matches. At most 16.
	Facets []string
	// FacetSize is how many values of each facet are returned, at most 1,000. Default: 10.
	FacetSize int
	// Size is how many hits a page has, at most 1,000. Default: 20.
	Size int
	// NoHits asks for the total and the facets only: Size and Cursor have no meaning then, and Result has no cursor.
	// Default: false.
	NoHits bool
	// Cursor continues after the page that returned it, in the same point in time. Everything except Size and Facets
	// must be as in the first query. Default: the first page.
	Cursor string
	// SinglePage means that no other page will be requested: Result has no cursor, and no point in time is opened.
	// Default: false.
	SinglePage bool
	// Highlight returns fragments of the text fields with what matched in <em> and everything else escaped for HTML.
	// Default: false.
	Highlight bool
	// ExactTotal counts all matches, however many. Default: false, up to 10,000.
	ExactTotal bool
	// After is an offset that the answer must reflect. The caller must have waited for the runner's watermark to reach
	// it (see Refresh). Later pages reflect the same state as the first. Default: 0, what the index shows by itself.
	After event.Offset
	// Restriction limits the search to some documents and fields. Default: nil, all of them.
	Restriction *Restriction

	// Stats are numbers outside lists that are summed over everything that matches. They count as facets.
	Stats []string
	// Ranges count the matching documents between bounds. They count as facets.
	Ranges []Ranges
	// Near is the place for DistanceField and for a greatest distance. Default: nil, none.
	Near *Near
	// Numbered asks for the page that begins after Offset hits, which must end within WindowMax. Like SinglePage it has
	// no cursor, but equal hits keep their order from one request to the next. Default: false.
	Numbered bool
	Offset   int

	// The API sets the following for the steps of a search for typed text. They need a text section.

	// Typed replaces Text.
	Typed *typed.Input
	// Meaning makes the step typed.AnyWord set Result.Vectors and Hit.NoVector.
	Meaning bool
	// Nearest asks for a list by vectors instead of words.
	Nearest *Nearest
	// List, unless it is nil, has the documents that match and their scores. Typed then only decides the highlights.
	List []Ranked
}

// WindowMax is how many hits numbered pages reach.
const WindowMax = 10_000

// Limits of a query.
const (
	sizeDefault      = 20
	sizeMax          = 1000
	facetsMax        = 16
	facetSizeDefault = 10
	facetSizeMax     = 1000
)

// plan is a query that has been checked: its fields exist, and its values fit them.
type plan struct {
	query   Query
	fields  *catalog        // those that the reader may use
	granted []plannedFilter // the conditions of query.Restriction
	text    *textquery.Node // of query.Text
	filters []plannedFilter
	sorts   []plannedSort
	facets  []*field
	stats   []*field
	ranges  []*field
	place   *field   // of query.Near
	notes   []string // see Result.Notes

	words *match.Query // nil unless the view has a text section and the query a text
	scope match.Scope
}

type plannedFilter struct {
	Filter
	field *field
}

type plannedSort struct {
	Sort
	field *field // nil: relevance; plan.place: the distance
}

// plan checks a query against the fields that its reader may use, and names every problem of it at once.
func (c *catalog) plan(q Query) (*plan, error) {
	if err := c.checkEmbedding(q.Nearest); err != nil {
		return nil, err
	}
	if q.Restriction == nil {
		return c.planVisible(q)
	}
	p, err := c.restricted(q.Restriction.Visible).planVisible(q)
	if err != nil {
		return nil, err
	}
	p.granted, err = c.planConditions(q.Restriction.Conditions)
	return p, err
}

// planVisible is plan for a catalog that has no hidden fields.
func (c *catalog) planVisible(q Query) (*plan, error) {
	p := &plan{query: q, fields: c}
	var problems []string
	add := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	limit := func(value *int, name string, standard, most int) {
		if *value == 0 {
			*value = standard
		}
		if *value < 1 || *value > most {
			add("%s is %d, want 1 to %d", name, *value, most)
		}
	}
	if q.NoHits {
		p.query.Size, p.query.SinglePage = 0, true
	} else {
		limit(&p.query.Size, "size", sizeDefault, sizeMax)
	}
	if q.NoHits && q.Cursor != "" {
		add("a page after the first has documents: leave out size=0 or the cursor")
	}
	limit(&p.query.FacetSize, "facet size", facetSizeDefault, facetSizeMax)
	problems = slices.Concat(problems, p.planWindow(), p.planWords())
	if len(q.Filters) > filtersMax || len(q.Sort) > sortsMax || len(q.Facets) > facetsMax {
		add("at most %d filters, %d sort fields and %d facets are used", filtersMax, sortsMax, facetsMax)
	}
	for _, f := range q.Filters {
		planned, err := c.planFilter(f)
		if err != nil {
			add("filter: %v", err)
		}
		p.filters = append(p.filters, planned)
		if err == nil {
			p.notes = append(p.notes, c.notes(&planned)...)
		}
	}
	problems = append(problems, p.planOrder()...)
	for _, name := range q.Facets {
		f, err := c.documentField(name, "counted")
		if err != nil {
			add("facets: %v", err)
		}
		p.facets = append(p.facets, f)
	}
	if problems = append(problems, p.planSummaries()...); len(problems) > 0 {
		return nil, fmt.Errorf("%w: %s", ErrBadQuery, strings.Join(problems, "; "))
	}
	return p, nil
}

// planWindow shortens a numbered page that would end beyond WindowMax, and returns its problems.
func (p *plan) planWindow() []string {
	switch q := &p.query; {
	case !q.Numbered:
		q.Offset = 0
	case q.Cursor != "":
		return []string{"page and cursor exclude each other: leave out one of them"}
	case q.Offset < 0 || q.Offset >= WindowMax:
		return []string{fmt.Sprintf("numbered pages reach the first %d documents: add a filter, or continue with cursors", WindowMax)}
	default:
		q.SinglePage, q.Size = true, min(q.Size, WindowMax-q.Offset)
	}
	return nil
}

// planOrder finds the fields of the place and of the sort keys, and returns their problems.
func (p *plan) planOrder() (problems []string) {
	if near := p.query.Near; near != nil {
		var err error
		if p.place, err = p.fields.placeField(near); err != nil {
			problems = append(problems, "near: "+err.Error())
		}
	}
	for _, s := range p.query.Sort {
		planned := plannedSort{Sort: s}
		var err error
		switch {
		case s.Field == scoreField:
		case s.Field == DistanceField && (p.query.Near != nil || p.fields.find(s.Field) == nil): // a view may have such a field
			planned.field, err = p.place, p.query.checkDistanceSort(s)
		default:
			planned.field, err = p.fields.documentField(s.Field, "sorted by")
		}
		if err != nil {
			problems = append(problems, "sort: "+err.Error())
		}
		p.sorts = append(p.sorts, planned)
	}
	return problems
}

// field returns the field with a path. If there is none, the error suggests what was probably meant.
func (c *catalog) field(path string) (*field, error) {
	if f := c.find(path); f != nil {
		return f, nil
	}
	if c.objects[path] {
		prefix := path + "."
		if i := slices.IndexFunc(c.paths, func(p string) bool { return strings.HasPrefix(p, prefix) }); i >= 0 {
			return nil, fmt.Errorf("%q is an object: name a field of it, such as %q", path, c.paths[i])
		}
		return nil, fmt.Errorf("%q is not indexed: give it a type with \"as\" in the view", path)
	}
	if near := c.nearest(path); near != "" {
		return nil, fmt.Errorf("the view has no field %q; did you mean %q?", path, near)
	}
	if len(c.paths) == 0 {
		return nil, fmt.Errorf("the view has no field %q", path)
	}
	return nil, fmt.Errorf("the view has no field %q; it has %s", path, sample(c.paths))
}

// sample returns some of the names, for a message.
func sample(paths []string) string {
	if len(paths) > 12 {
		return strings.Join(paths[:12], ", ") + ", …"
	}
	return strings.Join(paths, ", ")
}

// exactField returns a field that has exact values.
func (c *catalog) exactField(path, what string) (*field, error) {
	f, err := c.field(path)
	if err != nil {
		return nil, err
	}
	if f.point && f.exact == "" {
		return nil, fmt.Errorf("%q cannot be %s: it is a place; use near with within or sort=%s", path, what, DistanceField)
	}
	if f.exact == "" {
		return nil, fmt.Errorf(
			"%q cannot be %s: it is indexed for full text only, or not at all; \"as: keyword\" in the view would change that", path, what)
	}
	return f, nil
}

// documentField returns an exact field whose values belong to the document, not only to elements of a nested list in
// it.
func (c *catalog) documentField(path, what string) (*field, error) {
	f, err := c.exactField(path, what)
	if err == nil && f.apart {
		return nil, fmt.Errorf("%q cannot be %s: its nested list %q is mapped without include_in_root", path, what, f.nest)
	}
	return f, err
}

func (c *catalog) planFilter(f Filter) (plannedFilter, error) {
	planned := plannedFilter{Filter: f}
	var err error
	if f.Op == Exists {
		planned.field, err = c.field(f.Field)
	} else {
		planned.field, err = c.exactField(f.Field, "compared")
	}
	if err != nil {
		return planned, err
	}
	switch {
	case f.Op > Prefix:
		return planned, fmt.Errorf("%q: unknown operator %d", f.Field, f.Op)
	case f.Op == In && (len(f.Values) == 0 || len(f.Values) > filterValuesMax):
		return planned, fmt.Errorf("%q: %d values, want 1 to %d", f.Field, len(f.Values), filterValuesMax)
	case f.Op == Exists && len(f.Values) > 0, f.Op != In && f.Op != Exists && len(f.Values) != 1:
		return planned, fmt.Errorf("%q: %d values are not what the operator takes", f.Field, len(f.Values))
	case f.Op == Prefix && planned.field.kind == kindDate && checkDate(strings.TrimRight(f.Values[0], "-")) == nil:
		return planned, fmt.Errorf("%q is a date: for all of a year, a month or a day leave out the *, as in %s:%s", f.Field, f.Field, strings.TrimRight(f.Values[0], "-"))
	case f.Op == Prefix && planned.field.kind != kindString && planned.field.kind != kindAny:
		return planned, fmt.Errorf("%q has no text that could begin with %q", f.Field, f.Values[0])
	case f.Op != In && f.Op != Exists && planned.field.kind == kindBool:
		return planned, fmt.Errorf("%q is true or false", f.Field)
	}
	for _, value := range f.Values {
		if err := planned.field.check(value, f.Op); err != nil {
			return planned, fmt.Errorf("%q: %w", f.Field, err)
		}
	}
	if planned.field.kind == kindNumber {
		planned.Values = withoutNegativeZero(f.Values)
	}
	return planned, nil
}

// withoutNegativeZero replaces -0 by 0, as it is in documents. Elasticsearch treats the two as different numbers.
func withoutNegativeZero(values []string) []string {
	values = slices.Clone(values)
	for i, value := range values {
		if n, err := strconv.ParseFloat(value, 64); err == nil && n == 0 {
			values[i] = "0"
		}
	}
	return values
}

// validDate matches the form of a date. Elasticsearch checks the rest.
var validDate = regexp.MustCompile(`^(now([+-]\d+[yMwdhHms])*(/[yMwdhHms])?|[+-]?\d{4,9}(-(0[1-9]|1[0-2])(-\d{2}(T([01]\d|2[0-3])(:[0-5]\d(:[0-5]\d([.,]\d{1,9})?)?)?(Z|[+-]\d{2}(:?\d{2})?)?)?)?)?( BC)?)$`)

var (
	errRange      = errors.New("is more than the field can hold")
	errNotInteger = errors.New("is not a whole number")
	errNotNumber  = errors.New("is not a number")
	errNotBool    = errors.New("is neither true nor false")
	errNotDate    = errors.New("is not a date such as 2026, 2026-01, 2026-01-31, 2026-01-31T12:00:00Z or now-7d")
	errNotIP      = errors.New("is not an IP address or network")
)

// check returns an error if a value cannot be compared with the field. Elasticsearch would not report this for an index
// without documents.
func (f *field) check(value string, op Op) error {
	var wrong error
	switch f.kind {
	case kindInteger:
		wrong = checkInteger(value, f.bits, op)
	case kindNumber:
		if !isNumber(value) {
			wrong = errNotNumber
		}
	case kindBool:
		if value != "true" && value != "false" {
			wrong = errNotBool
		}
	case kindDate:
		wrong = checkDate(value)
	case kindIP:
		_, addrErr := netip.ParseAddr(value)
		_, netErr := netip.ParsePrefix(value)
		if addrErr != nil && netErr != nil {
			wrong = errNotIP
		}
	}
	if wrong != nil {
		return fmt.Errorf("%.64q %w", value, wrong)
	}
	return nil
}

// checkInteger accepts decimals if values are compared, and only whole numbers if they are looked up.
func checkInteger(value string, bits int, op Op) error {
	_, err := strconv.ParseInt(value, 10, bits)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, strconv.ErrRange):
		return errRange
	case op == In || !isNumber(value):
		return errNotInteger
	}
	limit := math.Ldexp(1, bits-1)
	if n, err := strconv.ParseFloat(value, 64); err != nil || n >= limit || n <= -limit {
		return errRange
	}
	return nil
}

func checkDate(value string) error {
	if !validDate.MatchString(value) {
		return errNotDate
	}
	if unlikelyYear.MatchString(value) {
		return missingHyphens(value)
	}
	if len(value) >= 10 && value[4] == '-' && value[7] == '-' {
		if _, err := time.Parse(time.DateOnly, value[:10]); err != nil {
			return errNotDate
		}
	}
	return nil
}

// unlikelyYear matches a year that is probably a date without hyphens: six digits alone, or eight anywhere. The last
// year that Postgres holds has seven.
var unlikelyYear = regexp.MustCompile(`^[+-]?(\d{8}|\d{6,7}( BC)?$)`)

// missingHyphens returns the error for a value with an unlikely year. It has the date that was probably meant.
func missingHyphens(value string) error {
	for _, layout := range []string{time.DateOnly, "2006-01"} {
		if date, err := time.Parse(strings.ReplaceAll(layout, "-", ""), value); err == nil {
			return fmt.Errorf("is not a date: write %s", date.Format(layout))
		}
	}
	return errNotDate
}

// validNumber matches a decimal number.
var validNumber = regexp.MustCompile(`^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d{1,3})?$`)

func isNumber(value string) bool { return validNumber.MatchString(value) }
