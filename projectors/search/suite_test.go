package search_test

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/restrictedtest"
	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// open returns an empty store of a view, with a prefix of its own for this test.
func open(t *testing.T, view *views.View) *search.Store {
	t.Helper()
	cluster := devstack.Elasticsearch(t)
	client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := client.Close(context.Background()); err != nil {
			t.Errorf("close client: %v", err)
		}
	})
	return client.Store(view)
}

// sinkOf opens stores for the suite of sinks.
func sinkOf(open func(*testing.T, *views.View) *search.Store) func(*testing.T, *views.View) sinktest.Sink {
	return func(t *testing.T, view *views.View) sinktest.Sink {
		t.Helper()
		s := open(t, view)
		return sinktest.Sink{Store: s, Read: func(t *testing.T, id string) (string, bool) {
			t.Helper()
			hit, ok, err := s.Get(t.Context(), id)
			if err != nil {
				t.Fatal(err)
			}
			return string(hit.Source), ok
		}}
	}
}

func TestStoreSuite(t *testing.T) { sinktest.Run(t, sinkOf(open)) }

// processesOf opens stores for the suite of fences.
func processesOf(open func(*testing.T, *views.View) *search.Store) func(*testing.T, *views.View) func() sinktest.Sink {
	return func(t *testing.T, view *views.View) func() sinktest.Sink {
		t.Helper()
		first := open(t, view)
		another := sinkOf(func(*testing.T, *views.View) *search.Store { return search.AnotherStore(first, view) })
		return func() sinktest.Sink { return another(t, view) }
	}
}

func TestFences(t *testing.T) { sinktest.RunFences(t, processesOf(open)) }

func TestRestores(t *testing.T) {
	sinktest.RunRestores(t, func(t *testing.T, view *views.View) sinktest.Restorable {
		s := open(t, view)
		return sinktest.Restorable{
			Store: s, Save: func() func() { return search.SaveIndices(t, s) },
			Reads: map[string]func(context.Context) ([]byte, error){
				"get": func(ctx context.Context) ([]byte, error) {
					hit, _, err := s.Get(ctx, "1")
					return hit.Source, err
				},
				"search": sinktest.FirstOfSearch(s.Search),
			},
		}
	})
}

func TestSearchSuite(t *testing.T) { sinktest.RunSearch(t, engineOf(open)) }

func TestRestrictedSuite(t *testing.T) { restrictedtest.Run(t, engineOf(open)) }

func TestSearchBox(t *testing.T) {
	testplan.Subject(t, "search/queries")
	searchtest.Run(t, engineOf(open))
}

func TestMeaning(t *testing.T) {
	testplan.Subject(t, "search/queries")
	searchtest.RunMeaning(t, engineOf(open))
}

func engineOf(open func(*testing.T, *views.View) *search.Store) func(*testing.T, *views.View) sinktest.Engine {
	return func(t *testing.T, view *views.View) sinktest.Engine {
		t.Helper()
		s := open(t, view)
		return sinktest.Engine{Store: s, Searcher: s}
	}
}
