package search_test

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/restrictedtest"
	"github.com/lanternist/lanternist/internal/testing/searchboxtest"
	"github.com/lanternist/lanternist/internal/testing/testplan"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/storetest"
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
func sinkOf(open func(*testing.T, *views.View) *search.Store) func(*testing.T, *views.View) storetest.Sink {
	return func(t *testing.T, view *views.View) storetest.Sink {
		t.Helper()
		s := open(t, view)
		return storetest.Sink{Store: s, Read: func(t *testing.T, id string) (string, bool) {
			t.Helper()
			hit, ok, err := s.Get(t.Context(), id)
			if err != nil {
				t.Fatal(err)
			}
			return string(hit.Source), ok
		}}
	}
}

func TestStoreSuite(t *testing.T) { storetest.Run(t, sinkOf(open)) }

// processesOf opens stores for the suite of fences.
func processesOf(open func(*testing.T, *views.View) *search.Store) func(*testing.T, *views.View) func() storetest.Sink {
	return func(t *testing.T, view *views.View) func() storetest.Sink {
		t.Helper()
		first := open(t, view)
		another := sinkOf(func(*testing.T, *views.View) *search.Store { return search.AnotherStore(first, view) })
		return func() storetest.Sink { return another(t, view) }
	}
}

func TestFences(t *testing.T) { storetest.RunFences(t, processesOf(open)) }

func TestSearchSuite(t *testing.T) { storetest.RunSearch(t, engineOf(open)) }

func TestRestrictedSuite(t *testing.T) { restrictedtest.Run(t, engineOf(open)) }

func TestSearchBox(t *testing.T) {
	testplan.Subject(t, "search")
	searchboxtest.Run(t, engineOf(open))
}

func TestMeaning(t *testing.T) {
	testplan.Subject(t, "search")
	searchboxtest.RunMeaning(t, engineOf(open))
}

func engineOf(open func(*testing.T, *views.View) *search.Store) func(*testing.T, *views.View) storetest.Engine {
	return func(t *testing.T, view *views.View) storetest.Engine {
		t.Helper()
		s := open(t, view)
		return storetest.Engine{Store: s, Searcher: s}
	}
}
