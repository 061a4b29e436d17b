package search_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/test/comparedtest"
	"github.com/lanternist/lanternist/test/restrictedtest"
	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// TestDifferences records the answers of Elasticsearch 8, which the other tests of the package use too.
func TestDifferences(t *testing.T) { sinktest.RunDifferences(t, "elasticsearch-8", engineOf(open)) }

// TestEngines runs the suites on the other servers that support the API of Elasticsearch.
func TestEngines(t *testing.T) {
	testplan.Subject(t, "search/engines")
	for _, release := range []string{"elasticsearch-9", "opensearch-2", "opensearch-3"} {
		t.Run(release, func(t *testing.T) {
			stack, err := servers.Start(t.Context(), servers.Options{Elasticsearch: &servers.ElasticsearchOptions{Release: release}})
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				if err := stack.Close(); err != nil {
					t.Error(err)
				}
			}()
			number := 0
			runSuites(t, release, func(t *testing.T, view *views.View) *search.Store {
				t.Helper()
				number++
				client, err := search.NewClient(search.Config{URLs: []string{stack.Elasticsearch()}, Prefix: fmt.Sprintf("view%d-", number)})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() {
					if err := client.Close(context.Background()); err != nil {
						t.Errorf("close client: %v", err)
					}
				})
				return client.Store(view)
			})
		})
	}
}

func runSuites(t *testing.T, engine string, open func(t *testing.T, view *views.View) *search.Store) {
	t.Helper()
	t.Run("store", func(t *testing.T) { sinktest.Run(t, sinkOf(open)) })
	t.Run("fences", func(t *testing.T) { sinktest.RunFences(t, processesOf(open)) })
	t.Run("fenced requests", func(t *testing.T) { search.CheckFencedRequests(t, open(t, sinktest.View(t))) })
	t.Run("search", func(t *testing.T) { sinktest.RunSearch(t, engineOf(open)) })
	t.Run("restricted", func(t *testing.T) { restrictedtest.Run(t, engineOf(open)) })
	t.Run("compared as in SQL", func(t *testing.T) { comparedtest.Run(t, comparedIn(open)) })
	t.Run("groups", func(t *testing.T) { compareGroups(t, engineOf(open)) })
	t.Run("parts and numbers", func(t *testing.T) { compareParts(t, engineOf(open)) })
	t.Run("parts in text", func(t *testing.T) { findParts(t, engineOf(open)) })
	t.Run("long texts", func(t *testing.T) { refuseLongTexts(t, engineOf(open)) })
	t.Run("search box", func(t *testing.T) { searchtest.Run(t, engineOf(open)) })
	if engine != "opensearch-2" { // no kNN plugin is published for it
		t.Run("meaning", func(t *testing.T) { searchtest.RunMeaning(t, engineOf(open)) })
	}
	t.Run("differences", func(t *testing.T) { sinktest.RunDifferences(t, engine, engineOf(open)) })
}
