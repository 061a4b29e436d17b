package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// generatedRequest is a search that every engine must answer.
type generatedRequest struct {
	text            textQuery
	filters         []modelFilter
	sorts           []generatedSort
	facets, stats   []leaf
	ranges          []generatedRanges
	ignoreOwn       bool // facets, stats and ranges ignore their own filters
	numbered        bool // pages are read by their numbers
	size, facetSize int
}

type generatedSort struct {
	leaf       leaf
	descending bool
}

// newRequest generates a search. Its values are mostly those of the documents, so that it finds some of them.
func newRequest(r *rand.Rand, s *generatedSchema, docs []modelDocument) *generatedRequest {
	q := &generatedRequest{size: oneOf(r, 3, 7, 1000, 1000), facetSize: oneOf(r, 1, 3, 1000)}
	indexed := slices.DeleteFunc(s.leaves(), func(l leaf) bool { return l.index == "none" })
	exact := slices.DeleteFunc(slices.Clone(indexed), func(l leaf) bool { return !l.hasExact() })
	if r.IntN(3) == 0 {
		q.text = newTextQuery(r, phraseSources(indexed, docs), r.IntN(3))
	}
	inItems := slices.DeleteFunc(slices.Clone(indexed), func(l leaf) bool { return !l.inItems })
	if len(inItems) > 0 && r.IntN(4) == 0 {
		indexed = inItems
	}
	for range oneOf(r, 0, 0, 1, 1, 1, 2, 3) {
		// For Elasticsearch, such a name is a pattern; docs/views/engines.md lists that.
		if f := newFilter(r, oneOf(r, indexed...), docs); f.Op != query.Exists || !strings.Contains(f.Field, "*") {
			q.filters = append(q.filters, f)
		}
	}
	ordered := slices.DeleteFunc(slices.Clone(exact), func(l leaf) bool { return !l.isOrdered() })
	for _, i := range r.Perm(len(ordered))[:min(len(ordered), oneOf(r, 0, 1, 1, 2, 3))] {
		q.sorts = append(q.sorts, generatedSort{ordered[i], r.IntN(2) == 0})
	}
	for _, i := range r.Perm(len(exact))[:min(len(exact), r.IntN(3))] {
		q.facets = append(q.facets, exact[i])
	}
	q.addCounts(r, exact, docs)
	q.numbered = r.IntN(4) == 0 && (q.text.text == "" || len(q.sorts) > 0) // scores can change between pages
	return q
}

// phraseSources returns the words of the texts that consist of the vocabulary.
func phraseSources(leaves []leaf, docs []modelDocument) (texts [][]string) {
	for _, l := range slices.DeleteFunc(slices.Clone(leaves), func(l leaf) bool { return !l.isText() }) {
		for _, text := range textsAt(docs[0].body, l.path) {
			if words := modelWords(text); len(words) > 1 && !slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(lowerVocabulary, w) }) {
				texts = append(texts, words)
			}
		}
	}
	return texts
}

// filterBytesMax is the size of the longest value in a filter. Elasticsearch refuses longer prefixes and bounds.
const filterBytesMax = 1000

// newFilter generates a condition with any operator that the field's type allows.
func newFilter(r *rand.Rand, l leaf, docs []modelDocument) modelFilter {
	f := modelFilter{query.Filter{Field: l.name(), Op: query.Exists, Not: r.IntN(4) == 0}, l}
	var stored []string
	for _, doc := range docs {
		stored = append(stored, textsAt(doc.body, l.path)...)
	}
	if !l.hasExact() || len(stored) == 0 || r.IntN(8) == 0 {
		return f
	}
	op := oneOf(r, query.In, query.In, query.In, query.Gt, query.Gte, query.Lt, query.Lte)
	switch {
	case !l.hasEquality(), (l.index == "string" || l.isKeyword()) && r.IntN(4) == 0:
		op = query.Prefix
	case l.index == "boolean", !l.isOrdered():
		op = query.In
	}
	for range 1 + r.IntN(3) {
		if value, ok := filterValue(r, l, op, oneOf(r, stored...)); ok && len(value) <= filterBytesMax && (op == query.In || f.Values == nil) {
			f.Op, f.Values = op, append(f.Values, value)
		}
	}
	return f
}

var timePrefix = regexp.MustCompile(`^(((((((\d+)-\d\d)-\d\d)(?:T\d\d)?)(?::\d\d)?)(?::\d\d)?)(?:\.\d{1,3})?)`)

// filterValue returns a stored value or one near it. It reports false if the API would refuse the value.
func filterValue(r *rand.Rand, l leaf, op query.Op, stored string) (string, bool) {
	if l.index == "string" || l.isKeyword() {
		if op == query.Prefix || len(stored) > filterBytesMax {
			return string([]rune(stored)[:min(len([]rune(stored)), oneOf(r, 1, 2, 25, 420))]), true
		}
		if l.element() == "tsvector" {
			return oneOf(r, stored, stored+" "), true
		}
		if slices.Contains(parsedTypes, l.element()) { // any other text is no literal of the type
			return ifElse(op == query.In, oneOf(r, stored, stored+" ", strings.ToUpper(stored)), stored), true
		}
		return oneOf(r, stored, stored, stored, stored+" ", stored+"\x00", strings.ToUpper(stored)), true
	}
	v, ok := engineModel{}.value(l, stored)
	switch {
	case !ok:
		return "", false
	case l.isTime():
		value := timePrefix.FindStringSubmatch(stored)[1+r.IntN(7)]
		if !strings.Contains(value, "-") && len(value) > 5 {
			return "", false // refused, because it may be a date without hyphens
		}
		if strings.Count(value, ":") == 2 && !strings.HasSuffix(stored, " BC") {
			value += oneOf(r, "", "Z", "+02:00")
		}
		if strings.HasSuffix(stored, " BC") {
			value += " BC"
		}
		return value, true
	case l.index == "ip" && op == query.In && r.IntN(3) == 0:
		return oneOf(r, "10.0.0.0/8", "10.0.0.0/31", "2001:db8::/32"), true
	case integerBits[l.index] > 0:
		value := v.number.RatString()
		if op != query.In && len(value) < 3 && r.IntN(3) == 0 {
			value += ".5"
		}
		return value, true
	case l.isFloat() && len(stored) > 15:
		f, _ := v.number.Float64()
		return strconv.FormatFloat(f, 'g', -1, 64), true // Elasticsearch refuses a number that it would round
	}
	return stored, true
}

func (q *generatedRequest) parameters() url.Values {
	p := url.Values{"size": {strconv.Itoa(q.size)}, "facet_size": {strconv.Itoa(q.facetSize)}, "exact_total": {"true"}}
	if q.text.text != "" {
		p.Set("q", q.text.text)
	}
	for _, f := range q.filters {
		p.Add("filter", f.String())
	}
	for _, key := range q.sorts {
		p.Add("sort", map[bool]string{true: "-"}[key.descending]+key.leaf.name())
	}
	for _, l := range q.facets {
		p.Add("facets", l.name())
	}
	for _, l := range q.stats {
		p.Add("stats", l.name())
	}
	for _, g := range q.ranges {
		p.Add("ranges", g.String())
	}
	if q.ignoreOwn {
		p["ignore_own_filter"] = q.counted()
	}
	if q.numbered {
		p.Set("page", "1")
	}
	return p
}

// searchResult is the first page of a search, with the documents of all pages.
type searchResult struct {
	Total     int
	Cursor    string
	Matched   string
	Corrected string
	Documents []struct {
		ID       string
		Document map[string]any
		Distance *float64
		Score    float64
	}
	Facets []struct {
		Values []struct {
			Value any
			Count int
		}
		Other int
	}
	Stats  []resultStats
	Ranges []struct{ Ranges []struct{ Count int } }
}

func (r *searchResult) ids() []string {
	ids := make([]string, len(r.Documents))
	for i, doc := range r.Documents {
		ids[i] = doc.ID
	}
	return ids
}

// pagesMax ends a search whose cursors never end.
const pagesMax = 100

// searchPages sends a search to a view and follows its cursors. With the parameter page, it reads numbered pages instead.
func (in *installation) searchPages(view, token string, parameters url.Values) (*searchResult, error) {
	var all *searchResult
	for n := range pagesMax {
		a, err := in.readAfter("/v1/views/"+view+"/search", token, parameters)
		if err != nil {
			return nil, err
		}
		if a.status != http.StatusOK {
			return nil, fmt.Errorf("page %d: status %d: %.400s", n+1, a.status, a.body)
		}
		var page searchResult
		if err := decodeExactly(a.body, &page); err != nil {
			return nil, fmt.Errorf("page %d: %w", n+1, err)
		}
		if all == nil {
			all = &page
		} else {
			all.Documents = append(all.Documents, page.Documents...)
		}
		switch numbered := parameters.Has("page"); {
		case page.Total != all.Total:
			return nil, fmt.Errorf("page %d has the total %d, and the first has %d", n+1, page.Total, all.Total)
		case numbered && len(page.Documents) > 0:
			parameters.Set("page", strconv.Itoa(n+2))
		case numbered || page.Cursor == "":
			return all, nil
		default:
			parameters.Set("cursor", page.Cursor)
		}
		for _, name := range []string{"facets", "stats", "ranges", "ignore_own_filter"} {
			parameters.Del(name)
		}
	}
	return nil, fmt.Errorf("more than %d pages", pagesMax)
}

// judge returns the first difference between an engine's result and that of the evaluator.
func (m engineModel) judge(s *generatedSchema, docs []modelDocument, q *generatedRequest, got *searchResult) error {
	ids := got.ids()
	matching := func(q generatedRequest) []modelDocument {
		kept := slices.DeleteFunc(slices.Clone(docs), func(doc modelDocument) bool {
			asked := q
			if m.mayMiss(s, q.text.text, doc) {
				asked.text.matches = func([]searchedValue) bool { return slices.Contains(ids, doc.id) }
			}
			return !m.matches(s, &asked, doc)
		})
		for i, doc := range kept {
			kept[i], _ = m.withSelectedItems(s, &q, doc)
		}
		return kept
	}
	found := matching(*q)
	counted := func(l leaf) []modelDocument {
		if !q.ignoreOwn {
			return found
		}
		return matching(q.withoutFilters(l))
	}
	var want []string
	keys := map[string][]*modelValue{}
	for _, doc := range found {
		want, keys[doc.id] = append(want, doc.id), m.sortValues(q, doc)
	}
	if slices.Sort(want); !slices.Equal(slices.Sorted(slices.Values(ids)), want) || got.Total != len(want) {
		return fmt.Errorf("found %v with the total %d, want %v", slices.Sorted(slices.Values(ids)), got.Total, want)
	}
	for i := 1; i < len(ids); i++ {
		if a, b := keys[ids[i-1]], keys[ids[i]]; q.order(a, b) > 0 {
			return fmt.Errorf("document %s with %.60v comes before %s with %.60v", ids[i-1], a, ids[i], b)
		}
	}
	if len(got.Facets) != len(q.facets) {
		return fmt.Errorf("%d facets, want %d", len(got.Facets), len(q.facets))
	}
	for i, l := range q.facets {
		buckets, other := m.facet(l, q.facetSize, counted(l))
		facet := got.Facets[i]
		for j, b := range facet.Values[:min(len(facet.Values), len(buckets))] {
			if v, ok := m.value(l, fmt.Sprint(b.Value)); !ok || v.compare(buckets[j].value) != 0 || b.Count != buckets[j].count {
				return fmt.Errorf("facet %s: value %d is %.60q (%d), want %.60v (%d)", l.name(), j+1, fmt.Sprint(b.Value), b.Count, buckets[j].value, buckets[j].count)
			}
		}
		if len(facet.Values) != len(buckets) || facet.Other != other {
			return fmt.Errorf("facet %s: %d values and %d others, want %d and %d", l.name(), len(facet.Values), facet.Other, len(buckets), other)
		}
	}
	return errors.Join(m.judgeStats(q, got, counted), m.judgeRanges(q, got, counted))
}

// explainsRefusal reports whether a request is refused for a value that one of its fields really has.
func (m engineModel) explainsRefusal(q *generatedRequest, docs []modelDocument, refusal error) bool {
	used := slices.Clone(q.stats)
	isOdd := func(_ leaf, text string) bool { return text == "NaN" || strings.HasSuffix(text, "Infinity") }
	switch {
	case strings.Contains(refusal.Error(), "cannot index"):
		isOdd = func(l leaf, text string) bool { _, ok := m.value(l, text); return !ok }
		for _, f := range q.filters {
			used = append(used, f.leaf)
		}
		for _, key := range q.sorts {
			used = append(used, key.leaf)
		}
		for _, g := range q.ranges {
			used = append(used, g.leaf)
		}
	case strings.Contains(refusal.Error(), "ordered by its beginning"):
		return slices.ContainsFunc(q.filters, func(f modelFilter) bool { return f.Op != query.In && len(strings.Join(f.Values, "")) > 120 })
	case !strings.Contains(refusal.Error(), "NaN or infinite"):
		return false
	}
	for _, l := range used {
		for _, doc := range docs {
			if slices.ContainsFunc(textsAt(doc.body, l.path), func(text string) bool { return isOdd(l, text) }) {
				return true
			}
		}
	}
	return false
}

// describe returns the request and the types of its fields, for a report.
func (q *generatedRequest) describe() string {
	var b strings.Builder
	field := func(what string, l leaf) {
		fmt.Fprintf(&b, "\n  %.150q (%s as %s)", what, l.sql, l.index)
	}
	if q.text.text != "" {
		fmt.Fprintf(&b, "\n  q=%s", q.text.text)
	}
	for _, f := range q.filters {
		field("filter="+f.String(), f.leaf)
	}
	for _, key := range q.sorts {
		field(fmt.Sprintf("sort=%s descending=%t size=%d", key.leaf.name(), key.descending, q.size), key.leaf)
	}
	for _, l := range q.facets {
		field("facets="+l.name(), l)
	}
	for _, l := range q.stats {
		field("stats="+l.name(), l)
	}
	for _, g := range q.ranges {
		field("ranges="+g.String(), g.leaf)
	}
	fmt.Fprintf(&b, "\n  ignore_own_filter: %t, numbered pages: %t", q.ignoreOwn, q.numbered)
	return b.String()
}

// smaller returns the requests that have one part less.
func (q *generatedRequest) smaller() (list []*generatedRequest) {
	add := func(change func(*generatedRequest)) {
		less := *q
		change(&less)
		list = append(list, &less)
	}
	if q.text.text != "" {
		add(func(less *generatedRequest) { less.text = textQuery{} })
	}
	for i := range q.filters {
		add(func(less *generatedRequest) { less.filters = slices.Delete(slices.Clone(q.filters), i, i+1) })
	}
	for i := range q.sorts {
		add(func(less *generatedRequest) { less.sorts = slices.Delete(slices.Clone(q.sorts), i, i+1) })
	}
	for i := range q.facets {
		add(func(less *generatedRequest) { less.facets = slices.Delete(slices.Clone(q.facets), i, i+1) })
	}
	if len(q.stats) > 0 {
		add(func(less *generatedRequest) { less.stats = nil })
	}
	if len(q.ranges) > 0 {
		add(func(less *generatedRequest) { less.ranges = nil })
	}
	if q.ignoreOwn {
		add(func(less *generatedRequest) { less.ignoreOwn = false })
	}
	if q.numbered {
		add(func(less *generatedRequest) { less.numbered = false })
	}
	return list
}
