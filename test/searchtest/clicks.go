package searchtest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// clickedTexts has one text for each way in which a search reads it.
var clickedTexts = []string{
	"", "", "", "shirt", "cotton shirt",
	"striped flannel",            // few shirts have both words, so a click can leave none
	"s*", "cotton ja*", "flanm*", // prefixes
	"shirtt", "flanel jaket", // typos; the first is a word of a hidden field
	"cottonshirt", "flan nel", // joined and split words
	"cheap shirt", "zzz cotton jac*", // unknown words
	"warm summer", "soft warm zzz", // no shirt has them together
}

// clicks checks that each count of a facet or a range is the total after a click on it. Each text is searched without a
// filter or with a small one, and with groups.
func (s *shop) clicks(t *testing.T, random *rand.Rand) {
	var most int64
	for i := range 2 * len(clickedTexts) {
		r, filter := randomPage(random, clickedTexts[i/2]), randomClauses(random, "", 1+i%2*2, 1+i%2)
		if i%2 == 0 && random.IntN(2) == 0 {
			filter = nil
		}
		answer := s.find(t, filtered(t, r, filter.String()))
		most = max(most, answer.Total)
		click := func(path string, count int64, added ...clause) {
			next, after := r, filter.click(path, r.IgnoreOwnFilter != nil, added...)
			next.Facets, next.Ranges, next.IgnoreOwnFilter = nil, nil, nil
			if total := s.find(t, filtered(t, next, after.String())).Total; total != count {
				t.Errorf("%signoring %v: %q counts %d, but %q finds %d", r.Fingerprint(), r.IgnoreOwnFilter, filter, count, after, total)
			}
		}
		counts := map[string]int64{}
		for _, b := range answer.Facets[0].Buckets {
			counts[strings.Trim(string(b.Value), `"`)] = b.Count
		}
		path := r.Facets[0]
		for _, value := range shirtValues[path[strings.Index(path, ".")+1:]] { // a value that is not listed must find nothing
			click(path, counts[fmt.Sprint(value)], clause{operator: ":", value: fmt.Sprint(value)})
		}
		ranges := answer.Ranges[0]
		click(ranges.Field, ranges.Counts[0], clause{operator: "<", value: "20"})
		click(ranges.Field, ranges.Counts[1], clause{operator: ">=", value: "20"}, clause{operator: "<", value: "50"})
		click(ranges.Field, ranges.Counts[2], clause{operator: ">=", value: "50"})
	}
	if most <= query.ListSize {
		t.Errorf("no search has more than %d matches", most)
	}
}

// randomPage returns the request of a search page with a facet and ranges, without its filter.
func randomPage(random *rand.Rand, typedText string) (r searchbox.Request) {
	if typedText != "" {
		r = text(typedText)
		r.In, r.Boost = oneOf(random, nil, nil, []string{"name"}, []string{"about", "name"}), oneOf(random, "", "price")
	}
	r.Size, r.SinglePage, r.Sort = 1, true, oneOf(random, nil, nil, []query.Sort{{Field: "v.price"}})
	r.Facets = []string{oneOf(random, shirtFields[""]...)}
	r.Ranges = []query.Ranges{{Field: oneOf(random, "price", "v.price", "v.price"), Bounds: []string{"20", "50"}}}
	r.IgnoreOwnFilter = oneOf(random, nil, []string{r.Facets[0], r.Ranges[0].Field})
	if random.IntN(3) == 0 {
		r.Restriction = &query.Restriction{
			Key: "k", Conditions: []query.Filter{{Field: "tenant", Values: []string{"acme"}}}, Visible: func(path string) bool { return path != "secret" },
		}
	}
	return r
}
