package devstack

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// SearchCluster is the part of an Elasticsearch cluster that belongs to one test.
type SearchCluster struct {
	base, prefix string
}

// Elasticsearch returns the shared cluster and a prefix for the test's indices. When the test ends, the
// indices and index templates whose names begin with the prefix are deleted.
func Elasticsearch(t testing.TB) *SearchCluster {
	t.Helper()
	base := sharedService(t, request{Service: "elasticsearch"}, "LANTERNIST_ELASTICSEARCH_URL")
	c := &SearchCluster{base: base, prefix: UniqueName() + "-"}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := c.deleteIndices(ctx); err != nil {
			t.Errorf("delete indices %s*: %v", c.prefix, err)
		}
	})
	return c
}

// URL returns the base URL of the cluster, without a slash at the end.
func (c *SearchCluster) URL() string { return c.base }

// Prefix returns the beginning of the names of the test's indices, aliases and templates: a lower-case word and a
// hyphen.
func (c *SearchCluster) Prefix() string { return c.prefix }

// HasKNN reports whether the cluster at a base URL can search for vectors. Elasticsearch can, and OpenSearch can with
// its kNN plugin. Of the releases that a stack starts, only "opensearch-2" cannot.
func HasKNN(t testing.TB, base string) bool {
	t.Helper()
	var info struct {
		Nodes map[string]struct {
			Flavor  string `json:"build_flavor"` // only Elasticsearch has one
			Plugins []struct{ Name string }
		}
	}
	if err := (&SearchCluster{base: base}).call(t.Context(), http.MethodGet, "/_nodes/plugins", &info); err != nil {
		t.Fatalf("list the plugins of the cluster: %v", err)
	}
	for _, node := range info.Nodes {
		if node.Flavor != "" || slices.Contains(node.Plugins, struct{ Name string }{servers.KNNPlugin}) {
			return true
		}
	}
	return false
}

func (c *SearchCluster) deleteIndices(ctx context.Context) error {
	var indices []struct{ Index string }
	list := "/_cat/indices/" + c.prefix + "*?h=index&format=json&expand_wildcards=all"
	if err := c.call(ctx, http.MethodGet, list, &indices); err != nil {
		return err
	}
	var errs []error
	for _, i := range indices {
		errs = append(errs, c.call(ctx, http.MethodDelete, "/"+url.PathEscape(i.Index)+"?ignore_unavailable=true", nil))
	}
	errs = append(errs, c.call(ctx, http.MethodDelete, "/_index_template/"+c.prefix+"*", nil))
	return errors.Join(errs...)
}

func (c *SearchCluster) call(ctx context.Context, method, path string, into any) error {
	if into == nil {
		into = &struct{}{}
	}
	a, err := Exchange(ctx, servers.HTTPClient, method, c.base+path, nil, nil)
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	// A pattern that matches nothing is no error.
	if a.Code == http.StatusNotFound && strings.Contains(path, "*") {
		return nil
	}
	if a.Code != http.StatusOK {
		return fmt.Errorf("%s %s: %s: %s", method, path, a.Status, a.Body)
	}
	return json.Unmarshal(a.Body, into)
}
