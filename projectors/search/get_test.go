package search

import (
	"fmt"
	"net/http"
	"reflect"
	"testing"

	"golang.org/x/sync/errgroup"
)

func TestConcurrentGetsEqualSingleOnes(t *testing.T) {
	t.Parallel()
	const documents = 40
	s, g := orders(t, proxy(t, func(http.ResponseWriter, *http.Request) bool { return false }))
	put(t, g, 7, many(documents)...)
	ids, alone := make([]string, 3*documents), make([]Hit, 3*documents)
	for i := range ids {
		n := i % (documents + 10) // some are asked for twice, and some are missing
		ids[i] = fmt.Sprintf("k%06d", n)
		hit, found, err := s.Get(t.Context(), ids[i])
		if alone[i] = hit; err != nil || found != (n < documents) {
			t.Fatalf("document %s: found %t, %v", ids[i], found, err)
		}
	}
	var group errgroup.Group
	together := make([]Hit, len(ids))
	for i, id := range ids {
		group.Go(func() (err error) {
			together[i], _, err = s.GetShared(t.Context(), id)
			return err
		})
	}
	if err := group.Wait(); err != nil || !reflect.DeepEqual(together, alone) {
		t.Errorf("the documents are %v alone, and %v together: %v", alone, together, err)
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
