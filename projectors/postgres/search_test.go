package postgres

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/test/restrictedtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestSearch(t *testing.T) {
	sinktest.RunSearch(t, func(t *testing.T, view *views.View) sinktest.Engine {
		s := testClient(t, nil).Store(view)
		return sinktest.Engine{Store: s, Searcher: s.Searcher()}
	})
}

func TestRestrictedSuite(t *testing.T) {
	restrictedtest.Run(t, func(t *testing.T, view *views.View) sinktest.Engine {
		s := testClient(t, nil).Store(view)
		return sinktest.Engine{Store: s, Searcher: s.Searcher()}
	})
}

func TestDifferences(t *testing.T) {
	sinktest.RunDifferences(t, "postgres", func(t *testing.T, view *views.View) sinktest.Engine {
		t.Helper()
		s := testClient(t, nil).Store(view)
		return sinktest.Engine{Store: s, Searcher: s.Searcher()}
	})
}

func TestSearchWithLanguage(t *testing.T) {
	s := testClient(t, nil).Store(sinktest.Shop(t, "postgres: {language: english}"))
	createdWith(t, s, 1, "1", `{"id":1,"note":"She renamed the red shoes"}`)
	promote(t, s, 1)
	for text, want := range map[string]string{
		"shoe":           "She renamed the red <em>shoes</em>",
		"SHOES rename":   "She <em>renamed</em> the red <em>shoes</em>",
		"renamed*":       "She <em>renamed</em> the red shoes",
		"ren*":           "She <em>renamed</em> the red shoes",
		`"red shoe"`:     "She renamed the <em>red</em> <em>shoes</em>",
		"shoemaker":      "",
		"shoe -renaming": "",
	} {
		result, err := s.Searcher().Search(t.Context(), query.Query{Text: text, Highlight: true, Size: 5})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, hit := range result.Hits {
			got = append(got, hit.Highlight["note"]...)
		}
		if want != "" && !slices.Equal(got, []string{want}) || want == "" && len(result.Hits) > 0 {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
