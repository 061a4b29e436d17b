package search

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// earlyDimensionsMax is the length of the longest vector that Elasticsearch indexes before 8.8.
const earlyDimensionsMax = 1024

// CheckVersion returns an error if the server is too old for the stores. It joins one for each view that needs a later
// version than others do. A server that does not tell its version is accepted; CheckRights names a missing privilege.
func (c *Client) CheckVersion(ctx context.Context, stores []*Store) error {
	if len(stores) == 0 {
		return nil
	}
	var about serverInfo
	switch err := c.do(ctx, esapi.InfoRequest{}, &about); {
	case slices.Contains([]int{http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed}, statusOf(err)):
		return nil
	case err != nil:
		return fmt.Errorf("ask for the version: %w", classify(err))
	}
	if c.product.Load().openSearch {
		return about.checkOpenSearch()
	}
	var errs []error
	for _, s := range stores {
		errs = append(errs, s.checkVectorVersion(about.Version.Number))
	}
	return errors.Join(errs...)
}

// checkOpenSearch requires must_exist in the actions on aliases. It came with 2.12, as did Lucene 9.9.
func (about serverInfo) checkOpenSearch() error {
	found, enough := about.Version.Number, atLeast(about.Version.Number, 2, 12)
	if found == compatibleVersion {
		found, enough = "with Lucene "+about.Version.Lucene, atLeast(about.Version.Lucene, 9, 9)
	}
	if enough {
		return nil
	}
	return sink.Fatalf("upgrade OpenSearch", "views need OpenSearch 2.12 or later; the server is OpenSearch %s", found)
}

func (s *Store) checkVectorVersion(version string) error {
	switch e := s.fields.Embedding; {
	case e == nil:
	case e.Dimensions > earlyDimensionsMax && !atLeast(version, 8, 8):
		return sink.Fatalf(fmt.Sprintf("upgrade Elasticsearch; from 8.4 on, it takes vectors of up to %d dimensions", earlyDimensionsMax),
			"view %s needs Elasticsearch 8.8 or later for vectors of %d dimensions; the server has %s", s.view, e.Dimensions, version)
	case !atLeast(version, 8, 4): // knn in _search
		return sink.Fatalf("upgrade Elasticsearch, or remove the section",
			"view %s needs Elasticsearch 8.4 or later for its embedding section; the server has %s", s.view, version)
	}
	return nil
}
