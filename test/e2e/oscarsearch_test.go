package e2e

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/test/devstack"
)

// oscarSearch is a search of testdata/oscar/searches.py, with the result of Oscar's ORM.
type oscarSearch struct {
	Parameters url.Values
	Total      int
	Bands      []int
	Classes    []string
	Pages      [][]string // the ids of each page, if the search is sorted by a field
	Ranks      [][]string // otherwise groups of ids, the most relevant first
}

// compareSearchPages adds a view for Oscar's search page, imports a catalogue, and compares the API with the ORM.
func (s *oscarShop) compareSearchPages() {
	s.t.Helper()
	view, err := os.ReadFile("testdata/oscar/search.yaml")
	check(s.t, err)
	s.write("views/shop_search.yaml", view)
	s.want(s.t, 0, "shop_search", "apply", "--wait")
	var imported struct {
		Searches []oscarSearch
		Token    string
	}
	check(s.t, json.Unmarshal(s.output(s.python, "testdata/oscar/shop.py", "catalogue"), &imported))
	// Postgres corrects a typo only after its dictionary has the new words.
	devstack.Eventually(s.t, reachWithin, func() error {
		got, err := s.searchPages("shop_search", imported.Token, url.Values{"text": {"lanturn"}, "size": {"1000"}})
		if err == nil && got.Total == 0 {
			err = errors.New("lanturn finds nothing")
		}
		return err
	})
	for _, want := range imported.Searches {
		s.compareSearchPage(want, imported.Token)
	}
}

func (s *oscarShop) compareSearchPage(want oscarSearch, token string) {
	s.t.Helper()
	var pages [][]string
	for len(pages) < pagesMax {
		parameters := maps.Clone(want.Parameters)
		parameters.Set("page", strconv.Itoa(len(pages)+1))
		a, err := s.readAfter("/v1/views/shop_search/search", token, parameters)
		var got searchResult
		if err != nil || a.status != http.StatusOK || decodeExactly(a.body, &got) != nil {
			s.t.Fatalf("%v: %v, %d %s", parameters, err, a.status, a.body)
		}
		if got.Total != want.Total || !slices.Equal(got.rangeCounts(0), want.Bands) || !slices.Equal(got.facetCounts(0), want.Classes) {
			s.t.Errorf("%v: the total, bands and types are %d, %v and %q; want %d, %v and %q",
				parameters, got.Total, got.rangeCounts(0), got.facetCounts(0), want.Total, want.Bands, want.Classes)
		}
		if len(got.Documents) == 0 {
			break
		}
		pages = append(pages, got.ids())
	}
	hits := slices.Concat(pages...)
	if len(hits) != want.Total || want.Total == 0 || want.Pages != nil && !slices.EqualFunc(pages, want.Pages, slices.Equal) {
		s.t.Fatalf("%v: the pages are %v, want %d hits: %v", want.Parameters, pages, want.Total, want.Pages)
	}
	for _, rank := range want.Ranks {
		if !slices.Equal(slices.Sorted(slices.Values(hits[:len(rank)])), slices.Sorted(slices.Values(rank))) {
			s.t.Errorf("%v: the next hits are %v, want %v in any order", want.Parameters, hits[:len(rank)], rank)
		}
		hits = hits[len(rank):]
	}
	s.t.Logf("text=%s sort=%s: %d hits on %d pages", want.Parameters.Get("text"), want.Parameters.Get("sort"), want.Total, len(pages))
}
