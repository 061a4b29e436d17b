package search_test

import (
	"testing"

	"github.com/lanternist/lanternist/internal/testing/searchboxtest"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/storetest"
	"github.com/lanternist/lanternist/views"
)

func TestFirstFormatOfTerms(t *testing.T) {
	var s *search.Store
	searchboxtest.RunFirstFormat(t, func(t *testing.T, view *views.View) storetest.Engine {
		s = open(t, view)
		search.LoadIndex(t, s, "testdata/firstterms.json")
		return storetest.Engine{Store: s, Searcher: s}
	})
	// Earlier versions refuse any other format than 1.
	if old, rebuilt := search.StoredFormat(t, s, 1), search.StoredFormat(t, s, 2); old != 1 || rebuilt != 3 {
		t.Errorf("the generations have the formats %d and %d", old, rebuilt)
	}
}
