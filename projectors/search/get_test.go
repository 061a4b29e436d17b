package search

import (
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// countingReads returns a client, and the number of its requests for documents by id.
func countingReads(t *testing.T) (*Client, *atomic.Int64) {
	var requests atomic.Int64
	return proxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "_mget") {
			requests.Add(1)
		}
		return false
	}), &requests
}

func TestConcurrentGetsShareRequests(t *testing.T) {
	t.Parallel()
	const documents = 40
	c, requests := countingReads(t)
	s, g := orders(t, c)
	put(t, g, 7, many(documents)...)
	ids, alone := make([]string, 3*documents), make([]query.Hit, 3*documents)
	for i := range ids {
		n := i % (documents + 10) // some are asked for twice, and some are missing
		ids[i] = fmt.Sprintf("k%06d", n)
		hit, found, err := s.Get(t.Context(), ids[i])
		if alone[i] = hit; err != nil || found != (n < documents) {
			t.Fatalf("document %s: found %t, %v", ids[i], found, err)
		}
	}
	requests.Store(0)
	var group errgroup.Group
	together := make([]query.Hit, len(ids))
	for i, id := range ids {
		group.Go(func() (err error) {
			together[i], _, err = s.Get(t.Context(), id)
			return err
		})
	}
	if err := group.Wait(); err != nil || !reflect.DeepEqual(together, alone) {
		t.Errorf("the documents are %v alone, and %v together: %v", alone, together, err)
	}
	if requests.Load() >= int64(len(ids)) {
		t.Errorf("%d requests for %d reads", requests.Load(), len(ids))
	}
}

func TestLargeDocumentsShareNoRequest(t *testing.T) {
	t.Parallel()
	const callers = 40
	c, requests := countingReads(t)
	s, g := orders(t, c)
	put(t, g, 7, views.Document{ID: "large", Body: []byte(`{"id":1` + strings.Repeat(" ", sharedBytesMax) + `}`)})
	get := func() error {
		_, _, err := s.Get(t.Context(), "large")
		return err
	}
	if err := get(); err != nil {
		t.Fatal(err)
	}
	requests.Store(0)
	var group errgroup.Group
	for range callers {
		group.Go(get)
	}
	if err := group.Wait(); err != nil || requests.Load() != callers {
		t.Errorf("%d requests for %d reads: %v", requests.Load(), callers, err)
	}
}

// A shard that is down must not look like a missing document.
func TestSharedRequestFailsWithOneDocument(t *testing.T) {
	t.Parallel()
	c := serverOf(t, func(*http.Request) string {
		return `{"docs": [{"_id": "1", "found": true}, {"_id": "2", "error": {"type": "no_shard_available_action_exception"}}]}`
	})
	if docs, err := c.getAll(t.Context(), "orders", []string{"1", "2"}); statusOf(err) != http.StatusServiceUnavailable {
		t.Errorf("got %v, %v", docs, err)
	}
}
