package query

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views/match"
)

// Plan is a query that has been checked: its fields exist, and its values fit them.
type Plan struct {
	Query  Query    // with defaults for what it leaves out
	Fields *Catalog // those that the reader may use
	// Granted has the conditions of Query.Restriction, with only the values that their fields can hold.
	Granted []PlannedFilter
	Filters []PlannedFilter // engines translate Conditions
	Sorts   []PlannedSort
	// Facets, Stats and Ranges are in the order of the lists of Result.
	Facets, Stats, Ranges []*Field
	Bounds                [][]Period       // of each of Ranges; nil for numbers
	Grouping              *PlannedGrouping // may be nil

	Place *Field   // of Query.Near
	Boost *Field   // multiplies the scores of this request; may be nil
	Notes []string // see Result.Notes

	Text  *match.Syntax // of Query.Text; nil if it has nothing to look for
	Words *match.Query  // nil unless the view has a text section and the query a text
	Scope match.Scope   // where Words are looked for

	now time.Time // in Query.Zone
}

// PlannedFilter is a filter with its field, and with its values in their usual form.
type PlannedFilter struct {
	Filter
	On *Field // nil for a group
	// Planned has the alternatives of a group.
	Planned [][]PlannedFilter
	// Periods has the span of time that each of Values names, if the field is a date.
	Periods []Period
	// Keys is set if Values are keys, which are compared with those of the field's values.
	Keys *sqlvalue.Comparer
	// Numbers is the same comparison for the JSON numbers at a path, without Not; it may be nil. With In, either may hold.
	// With another operator, it replaces the comparison of texts in a document or an element that has such numbers.
	Numbers *PlannedFilter
}

// PlannedSort is a sort key with its field.
type PlannedSort struct {
	Sort
	On *Field // nil: relevance; Plan.Place: the distance

	// Only a field with Field.SQL has the following.

	ByKey    bool     // the keys of its values are compared
	Labels   []string // of an enum, in their order; else nil
	Ordering string   // see sqlvalue.Comparer.Ordering
}

// Normalized returns the query with the filters and the conditions of the plan. The values in groups stay as written.
func (p *Plan) Normalized() Query {
	q := p.Query
	q.Filters = nil
	for _, planned := range p.Filters {
		q.Filters = append(q.Filters, planned.Filter)
	}
	if q.Restriction != nil {
		q.Restriction = new(*q.Restriction)
		q.Restriction.Conditions = nil
		for _, planned := range p.Granted {
			q.Restriction.Conditions = append(q.Restriction.Conditions, planned.Filter)
		}
	}
	return q
}

// Plan checks a query against the fields that its reader may use. An error that wraps ErrBadQuery names every problem
// at once. Other errors wrap ErrNotPrepared or ErrOtherEmbedding.
func (c *Catalog) Plan(q Query) (*Plan, error) {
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
	p.Granted, err = c.planConditions(q.Restriction.Conditions)
	return p, err
}

// planVisible is Plan for a catalog that has no hidden fields.
func (c *Catalog) planVisible(q Query) (*Plan, error) {
	p := &Plan{Query: q, Fields: c}
	var problems []string
	add := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	refusal := func() error { return fmt.Errorf("%w: %s", ErrBadQuery, strings.Join(problems, "; ")) }
	limit := func(value *int, name string, standard, least, most int) {
		if *value == 0 {
			*value = standard
		}
		if *value < 1 || *value > most {
			add("%s is %d, want %d to %d", name, *value, least, most)
		}
	}
	zone, err := loadZone(q.Zone)
	if p.now = time.Now().In(zone); err != nil {
		add("%v", err)
		return nil, refusal()
	}
	if q.NoHits {
		p.Query.Size, p.Query.SinglePage = 0, true
	} else {
		limit(&p.Query.Size, "size", sizeDefault, 0, sizeMax)
	}
	if q.NoHits && q.Cursor != "" {
		add("a page after the first has documents: leave out size=0 or the cursor")
	}
	limit(&p.Query.FacetSize, "facet size", facetSizeDefault, 1, FacetSizeMax)
	problems = slices.Concat(problems, p.planWindow(), p.planWords(), p.planBoost())
	written := slices.DeleteFunc(Leaves(q.Filters...), func(f Filter) bool { return f.Field == IDField }) // without that of pin
	if len(written) > FiltersMax || len(q.Sort) > sortsMax || len(q.Facets) > facetsMax {
		add("at most %d filters, %d sort fields and %d facets are used", FiltersMax, sortsMax, facetsMax)
		return nil, refusal() // each of thousands of names could add a problem
	}
	problems = slices.Concat(problems, p.planFilters(), p.planOrder(), p.planFacets(), p.checkOnlyMatching())
	if problems = append(problems, p.planSummaries()...); len(problems) > 0 {
		return nil, refusal()
	}
	return p, nil
}

// planWindow shortens a numbered page that would end beyond WindowMax, and returns its problems.
func (p *Plan) planWindow() []string {
	switch q := &p.Query; {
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
func (p *Plan) planOrder() (problems []string) {
	if near := p.Query.Near; near != nil {
		var err error
		if p.Place, err = p.Fields.placeField(near); err != nil {
			problems = append(problems, "near: "+err.Error())
		}
	}
	for _, s := range p.Query.Sort {
		planned := PlannedSort{Sort: s}
		var err error
		switch {
		case s.Field == ScoreField:
		case s.Field == DistanceField && (p.Query.Near != nil || p.Fields.Find(s.Field) == nil): // a view may have such a field
			planned.On, err = p.Place, p.Query.checkDistanceSort(s)
		default:
			if planned.On, err = p.Fields.documentField(s.Field, "sorted by"); err == nil {
				err = planned.orderAsSQL()
			}
			if err == nil && planned.On.Keyed {
				p.sortNumbers(planned)
			}
		}
		if err != nil {
			problems = append(problems, "sort: "+err.Error())
		}
		p.Sorts = append(p.Sorts, planned)
	}
	return problems
}

func (c *Catalog) planFilter(f Filter) (PlannedFilter, error) {
	if f.Op == Contains {
		return c.planContains(f)
	}
	planned := PlannedFilter{Filter: f}
	var err error
	switch {
	case f.Field == IDField && f.Op == In:
		planned.On = &Field{Path: IDField, Exact: "_id"}
	case f.Op == Exists:
		planned.On, err = c.field(f.Field)
	default:
		planned.On, err = c.exactField(f.Field, "compared")
	}
	if err != nil {
		return planned, err
	}
	switch {
	case f.Op > Prefix:
		return planned, fmt.Errorf("%q: unknown operator %d", f.Field, f.Op)
	case f.Op == In && (len(f.Values) == 0 || len(f.Values) > FilterValuesMax):
		return planned, fmt.Errorf("%q: %d values, want 1 to %d", f.Field, len(f.Values), FilterValuesMax)
	case f.Op == Exists && len(f.Values) > 0, f.Op != In && f.Op != Exists && len(f.Values) != 1:
		return planned, fmt.Errorf("%q: %d values are not what the operator takes", f.Field, len(f.Values))
	case f.Op == Prefix && planned.On.Kind == KindDate && checkDate(strings.TrimRight(f.Values[0], "-")) == nil:
		return planned, fmt.Errorf("%q is a date: for all of a year, a month or a day leave out the *, as in %s:%s", f.Field, f.Field, strings.TrimRight(f.Values[0], "-"))
	case f.Op == Prefix && planned.On.Kind != KindString && planned.On.Kind != KindAny:
		return planned, fmt.Errorf("%q has no text that could begin with %q", f.Field, f.Values[0])
	case f.Op != In && f.Op != Exists && planned.On.Kind == KindBool:
		return planned, fmt.Errorf("%q is true or false", f.Field)
	}
	for _, value := range f.Values {
		if err := planned.On.check(value, f.Op); err != nil {
			return planned, fmt.Errorf("%q: %w", f.Field, err)
		}
	}
	if planned.On.Kind == KindNumber {
		planned.Values = WithoutNegativeZero(f.Values)
	}
	return planned, nil
}
