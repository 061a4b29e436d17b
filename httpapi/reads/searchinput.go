package reads

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/typed"
)

type searchInput struct {
	View        string   `path:"view" doc:"Name of the view."`
	Text        string   `query:"q" doc:"Words to search for: all must occur; \"…\" is a phrase, word* a prefix, -word must not occur, | is or."`
	Typed       string   `query:"text" doc:"What a person typed, without operators. Finds synonyms and tolerates typos. Needs the view's text section, and excludes q."`
	Prefix      bool     `query:"prefix" doc:"The last word of text may be incomplete."`
	In          []string `query:"in" format:"name" doc:"The fields in which q or text is looked for, separated by commas. None: all searched fields. Needs the view's text section." example:"name,brand.name"`
	Boost       string   `query:"boost" format:"name" doc:"A number, such as the sales. The score is multiplied by ln(2 + its value). _none turns off the boost of the view's text section." example:"sold"`
	Meaning     float64  `query:"meaning" minimum:"0" maximum:"1" doc:"The share of the meaning of text in the score. Above 0 it needs the view's embedding section."`
	Vectors     string   `query:"vectors" enum:"wait" doc:"wait: with after and meaning, also wait for the vectors of the texts that changed before the token."`
	Filter      string   `query:"filter" format:"filter" doc:"Conditions, separated by white space: status:paid,shipped total>=100 -customer.country:NO note:* sku:AB*. One alternative of (due>now | -due:*) must hold, and one element of a nested list must meet items{sku:A qty>5}." example:"status:paid total>=100"`
	Near        string   `query:"near" format:"name" doc:"A geo_point field, a latitude and a longitude. Each document gets its distance from there." example:"place:59.91,10.75"`
	Within      string   `query:"within" format:"name" doc:"Only documents up to this distance from near, in m, km or mi." example:"5km"`
	Sort        string   `query:"sort" format:"sort" doc:"Fields, separated by commas, - before one for descending order; _score is relevance, _distance the distance from near." example:"-placed_at,id"`
	Facets      []string `query:"facets" format:"name" doc:"Fields whose most frequent values are counted, separated by commas. attrs.* counts the keys of a join with key and value, and adds a facet for each." example:"status,customer.country"`
	ByValue     []string `query:"facets_by_value" format:"name" doc:"The facets that list their values in the order of a sort, and not by their counts, separated by commas."`
	FacetSize   int      `query:"facet_size" minimum:"0" doc:"How many values are returned for each field in facets. 0 or none: 10."`
	Stats       []string `query:"stats" format:"name" doc:"Numbers whose count, minimum, maximum, sum and average are returned, separated by commas. With group_by, they are returned for each group. A time has its earliest and latest value." example:"total"`
	Distinct    []string `query:"distinct" format:"name" doc:"Fields whose different values are counted, separated by commas. With group_by, they are counted in each group." example:"customer.id"`
	GroupBy     string   `query:"group_by" format:"keys" doc:"Up to 4 keys by which the matches are counted, separated by commas: fields, or the minute, 5minutes, 15minutes, hour, day, week, month, quarter or year of a time." example:"country,month(placed_at,Europe/Berlin)"`
	GroupSort   string   `query:"group_sort" format:"name" doc:"The order of the groups: key, count, or the sum, avg, min or max of a field, - before it for descending order. None: key." example:"-sum(total)"`
	GroupSize   int      `query:"group_size" minimum:"0" doc:"How many groups are returned. 0 or none: 1,000."`
	Ranges      []string `query:"ranges,explode" format:"name" doc:"A number or a date, and ascending bounds between which documents are counted, as in total:0,50,200. May be repeated."`
	Zone        string   `query:"zone" format:"name" doc:"The time zone of dates and times in filter and ranges, and of periods in group_by. None: the zone that group_by names, or UTC." example:"Europe/Berlin"`
	IgnoreOwn   []string `query:"ignore_own_filter" format:"name" doc:"Fields of facets, stats or ranges that are counted without the filters on the same field, separated by commas."`
	Pin         []string `query:"pin,explode" doc:"The id of a document that comes first. It must pass filter and the access rules, but need not match q or text. May be repeated."`
	Matching    string   `query:"only_matching" format:"name" doc:"Names a nested list. Each document then has only those elements of the list that filter selects." example:"variants"`
	Size        int      `query:"size" minimum:"0" default:"20" doc:"How many documents a page has. 0: only the total and the facets."`
	Page        int      `query:"page" minimum:"1" doc:"The number of the page, within the first 10,000 documents. The answer has no cursor."`
	Cursor      string   `query:"cursor" format:"cursor" maxLength:"131072" doc:"The cursor that the previous page returned. All other parameters except size, fields and facets must be the same as for that page."`
	SinglePage  bool     `query:"single_page" doc:"Only this page is needed. The search is cheaper, and the answer has no cursor."`
	Fields      []string `query:"fields" format:"name" doc:"The paths that documents are cut to, separated by commas. None: all fields. It has no effect on what is searched, counted or highlighted." example:"name,brand.name"`
	Highlight   bool     `query:"highlight" doc:"Return the fragments in which q or text was found."`
	ExactTotal  bool     `query:"exact_total" doc:"Count all matches, however many."`
	Approximate bool     `query:"approximate" doc:"With more than 10,000 matches, Postgres may estimate total, facets and ranges from a sample. Facets also list the values that filter has chosen."`
	Freshness
}

// request reads the parameters that package searchbox knows. An empty text is the same as none, because a search box
// sends its other parameters before anything is typed.
func (in *searchInput) request() (searchbox.Request, error) {
	r := searchbox.Request{IgnoreOwnFilter: in.IgnoreOwn,
		ByValue: in.ByValue, Distinct: in.Distinct, OnlyMatching: in.Matching,
		Text: in.Text, Facets: in.Facets, FacetSize: in.FacetSize, Stats: in.Stats, Size: in.Size, NoHits: in.Size == 0,
		SinglePage: in.SinglePage, Highlight: in.Highlight, ExactTotal: in.ExactTotal, Approximate: in.Approximate, In: in.In, Boost: in.Boost}
	if strings.TrimSpace(in.Typed) != "" {
		r.Typed, r.Share = &typed.Input{Text: in.Typed, Prefix: in.Prefix}, in.Meaning
	}
	r.Pin = slices.DeleteFunc(slices.Clone(in.Pin), func(id string) bool { return id == "" })
	if in.Page > 0 { // the capped offset is still refused, like any larger one
		r.Numbered, r.Offset = true, min(in.Page-1, query.WindowMax)*min(in.Size, math.MaxInt16)
	}
	problems := in.conflicts()
	add := func(err error) {
		if err != nil {
			problems = append(problems, route.QueryError(err).Error())
		}
	}
	var err error
	r.Filters, err = query.ParseFilters(in.Filter)
	add(err)
	r.Sort, err = query.ParseSort(in.Sort)
	add(err)
	r.Near, err = query.ParseNear(in.Near, in.Within)
	add(err)
	if in.GroupBy != "" {
		r.Grouping, err = query.ParseGrouping(in.GroupBy, in.GroupSort, in.Stats, in.GroupSize)
		r.Stats = nil
		add(err)
	}
	for _, text := range in.Ranges {
		ranges, err := query.ParseRanges(text)
		r.Ranges = append(r.Ranges, ranges)
		add(err)
	}
	add(r.ChooseZone(in.Zone))
	if len(problems) > 0 {
		return r, fmt.Errorf("%w: %s", query.ErrBadQuery, strings.Join(problems, "; "))
	}
	return r, nil
}

// conflicts returns the parameters that would have no effect.
func (in *searchInput) conflicts() (problems []string) {
	if onlyQ := strings.TrimSpace(in.Text) != "" && strings.TrimSpace(in.Typed) == ""; onlyQ && (in.Prefix || in.Meaning > 0) {
		problems = append(problems, "prefix and meaning apply to text, and not to q: write text= in place of q=")
	}
	if in.GroupBy == "" && (in.GroupSort != "" || in.GroupSize != 0) {
		problems = append(problems, "group_sort and group_size need group_by")
	}
	if in.Vectors != "" && (in.After == "" || in.Meaning == 0) {
		problems = append(problems, "vectors=wait needs a token in after, and meaning above 0")
	}
	return problems
}
