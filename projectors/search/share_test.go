package search

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

// A search waits while its caller's part is in use, and that of another caller does not.
func TestSearchWaitsForThePartOfItsCaller(t *testing.T) {
	s := newStore(startNodes(t).Client, "v", nil, nil)
	ann := query.WithCaller(t.Context(), query.Caller{Name: "ann", Searches: 1})
	refused := query.Query{Cursor: "not a cursor"} // is answered without the server
	var waiting sync.WaitGroup
	err := s.client.searches.Run(ann, func(context.Context) error {
		ctx, leave := context.WithCancel(ann)
		defer waiting.Wait()
		defer leave()
		waiting.Go(func() {
			if _, err := s.Search(ctx, refused); !errors.Is(err, context.Canceled) {
				t.Errorf("the second search of a caller returns %v", err)
			}
		})
		_, err := s.Search(t.Context(), refused)
		return err
	})
	if !errors.Is(err, query.ErrBadQuery) {
		t.Errorf("the search of another caller returns %v", err)
	}
}
