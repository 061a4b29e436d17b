package restrictedtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

// unusable has hidden, misspelled and unknown names, and objects.
var unusable = []string{
	"secret", "secre", "secret.keyword", "tenant", "owner", "code", "email", "customer.email", "customer", "items", "items.supplier",
	"attributes", "attributes.color", "raw", "raw.a", "_ignored", "_id", "_lanternist.id", "titel",
}

func randomQuery(t *testing.T, random *rand.Rand) query.Query {
	t.Helper()
	field := func() string {
		if random.IntN(25) == 0 {
			return oneOf(random, unusable...)
		}
		return oneOf(random, "id", "status", "title", "note.keyword", "total", "placed_at", "customer.name", "items.sku", "items.qty")
	}
	q := query.Query{Size: 4 + random.IntN(20), FacetSize: 1 + random.IntN(4), Highlight: random.IntN(2) == 0, NoHits: random.IntN(10) == 0}
	for range random.IntN(3) {
		a, b := oneOf(random, vocabulary...), oneOf(random, vocabulary...)
		q.Text += oneOf(random, a, a, a, "-"+a, a[:2]+"*", `"`+a+" "+b+`"`, "("+a+" | "+b+")", a+"-"+b, "€", "open") + " "
	}
	for range random.IntN(3) {
		filters, err := query.ParseFilters(oneOf(random, "", "", "-") + oneOf(random, "status:open,paid", "status:s*", "total>1", "placed_at<=2026-01-03",
			"items.sku:a", "items.qty>0", "title:red", `status:"x","secret:1"`, field()+":*"))
		must(t, err)
		q.Filters = append(q.Filters, filters...)
	}
	for range random.IntN(3) {
		q.Sort = append(q.Sort, query.Sort{Field: oneOf(random, field(), field(), field(), "_score"), Descending: random.IntN(2) == 0})
	}
	for range random.IntN(3) {
		q.Facets = append(q.Facets, field())
	}
	// Elasticsearch refuses two keys for one field or for the score.
	q.Sort = slices.CompactFunc(q.Sort, func(a, b query.Sort) bool { return a.Field == b.Field })
	return q
}

// additions are the parts of searches that randomQuery lacks. More choices there would change the searches of a seed.
var additions = []struct{ filter, boost, sort string }{
	{filter: "(total>1 status:open | -placed_at:* | items.sku:a)"},
	{filter: "-(status:paid | total>1 (title:red | items{sku:a qty:0}))"},
	{filter: "items{sku:a,b qty>0} items{sku:c | -qty:0}"},
	{filter: "-items{sku:a qty>0}", sort: "items.qty"},
	{boost: "total", sort: "_score"},
	{sort: "-customer.name"},
}

// extended returns the query of round i. The first rounds have one addition each in place of the query, so that they
// find documents. Of the later ones, some have one, and some a hidden boost.
func extended(t *testing.T, random *rand.Rand, q query.Query, i int) query.Query {
	t.Helper()
	if i < len(additions) {
		q = query.Query{Text: strings.Join(vocabulary, " | "), Size: 12, FacetSize: 2, Facets: []string{"items.sku"}}
	} else if i = random.IntN(2 * len(additions)); i >= len(additions) {
		q.Boost = oneOf(random, "", "", "", "", "", "", "id", "owner")
		return q
	}
	filters, err := query.ParseFilters(additions[i].filter)
	must(t, err)
	if q.Filters, q.Boost = append(q.Filters, filters...), additions[i].boost; q.Sort == nil {
		q.Sort, err = query.ParseSort(additions[i].sort)
		must(t, err)
	}
	return q
}

// randomSearches sends the same searches to two stores that differ only in hidden data. A third store has only the
// visible data, and answers them without a restriction.
func randomSearches(t *testing.T, open Open, random *rand.Rand, extend bool) {
	var visible []order
	for _, id := range random.Perm(orderIDs)[:orderIDs/4] {
		visible = append(visible, randomOrder(random, id))
	}
	if extend { // this order meets all additions
		visible[0] = own(visible[0].ID, "lamp")
		visible[0].Items = []item{{SKU: "b", Qty: 1}}
	}
	one, two := newShop(t, open, definition+accessSection, amongOthers(random, visible)), newShop(t, open, definition+accessSection, amongOthers(random, visible))
	alone := newShop(t, open, definition, visible)
	found := 0
	for i := range int(number(t, "LANTERNIST_SEARCHES", 60)) {
		q := randomQuery(t, random)
		if extend {
			q = extended(t, random, q, i)
		}
		what := fmt.Sprintf("%+v", q)
		got, pages := one.observe(t, q)
		other, _ := two.observe(t, q)
		if wantSame(t, what, got, other); strings.Contains(got, marker) {
			t.Errorf("%s shows hidden data: %s", what, got)
		}
		switch {
		case extend && i < len(additions) && len(idsOf(pages...)) == 0:
			t.Errorf("%s finds nothing: %s", what, got)
		case pages != nil:
			found += len(idsOf(pages...))
			alone.wantEqual(t, q, pages)
			one.wantFiltered(t, q, pages)
		case !slices.ContainsFunc(unusable, func(name string) bool { return strings.Contains(got, `"`+name+`"`) }):
			t.Errorf("%s is refused: %s", what, got)
		}
		if t.Failed() {
			return
		}
	}
	if found == 0 {
		t.Error("no search has found a document")
	}
}

// everything returns the unrestricted result of a query as one page, with complete facets.
func (s *shop) everything(t *testing.T, q query.Query) *query.Result {
	t.Helper()
	q.Size, q.SinglePage, q.FacetSize = orderIDs, true, orderIDs
	if byFields(q) {
		q.Sort = append(slices.Clone(q.Sort), query.Sort{Field: "id"})
	}
	result, err := s.Searcher.Search(t.Context(), q)
	must(t, err)
	return result
}

// byFields reports whether only fields decide the order.
func byFields(q query.Query) bool {
	return len(q.Sort) > 0 && !slices.ContainsFunc(q.Sort, func(s query.Sort) bool { return s.Field == "_score" })
}

func sorted(ids []string) []string { return slices.Sorted(slices.Values(ids)) }

// wantEqual compares the pages of a restricted search with the unrestricted search of a store without hidden data.
func (s *shop) wantEqual(t *testing.T, q query.Query, pages []*query.Result) {
	t.Helper()
	what, all := fmt.Sprintf("%+v", q), s.everything(t, q)
	wantSame(t, what+": ids", sorted(idsOf(pages...)), sorted(idsOf(all)))
	for _, page := range pages {
		wantSame(t, what+": total", page.Total, all.Total)
		for i, facet := range page.Facets {
			want := all.Facets[i]
			for _, b := range want.Buckets[min(q.FacetSize, len(want.Buckets)):] {
				want.Other += b.Count
			}
			want.Buckets = want.Buckets[:min(q.FacetSize, len(want.Buckets))]
			wantSame(t, what+": facet", string(encode(t, facet)), string(encode(t, want)))
		}
		for _, hit := range page.Hits {
			if i := slices.IndexFunc(all.Hits, func(other query.Hit) bool { return other.ID == hit.ID }); i >= 0 {
				wantSame(t, what+": document", string(hit.Source), string(s.grant.Project(all.Hits[i].Source)))
				if len(q.Filters) == 0 { // after a filter on a nested list, Elasticsearch marks each word of a phrase alone
					wantSame(t, what+": highlight", hit.Highlight, all.Hits[i].Highlight)
				}
			}
		}
	}
}

// wantFiltered compares the pages of a restricted search with the unrestricted search of the same store, filtered by
// the grant. That search would also find words in hidden fields, so queries with words are left out.
func (s *shop) wantFiltered(t *testing.T, q query.Query, pages []*query.Result) {
	t.Helper()
	if q.Text != "" || q.NoHits {
		return
	}
	all := s.everything(t, q)
	all.Hits = slices.DeleteFunc(all.Hits, func(hit query.Hit) bool { return !s.grant.Matches(hit.Source) })
	wantSame(t, fmt.Sprintf("%+v: filtered", q), sorted(idsOf(pages...)), sorted(idsOf(all)))
	if byFields(q) {
		q.Sort = append(slices.Clone(q.Sort), query.Sort{Field: "id"})
		_, pages = s.observe(t, q)
		wantSame(t, fmt.Sprintf("%+v: order", q), idsOf(pages...), idsOf(all))
	}
}
