package search

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/testing/devstack"
)

// TestSharedGets checks that callers that wait at the same time share one request, and that each gets its own document.
func TestSharedGets(t *testing.T) {
	t.Parallel()
	const callers = 50
	var requests atomic.Int64
	first, let := make(chan struct{}), make(chan struct{})
	c := proxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "_mget") && requests.Add(1) == 1 {
			close(first)
			<-let
		}
		return false
	})
	s, g := orders(t, c)
	put(t, g, 7, many(callers/2)...)
	var group errgroup.Group
	get := func(i int) {
		group.Go(func() error {
			id := fmt.Sprintf("k%06d", i)
			got, found, err := s.GetShared(t.Context(), id)
			want, exists, wantErr := s.Get(t.Context(), id)
			if err != nil || wantErr != nil || found != exists || got.ID != want.ID || got.Version != want.Version || string(got.Source) != string(want.Source) {
				return fmt.Errorf("document %s: %+v, %t; want %+v, %t: %w", id, got, found, want, exists, errors.Join(err, wantErr))
			}
			return nil
		})
	}
	get(0)
	<-first
	for i := range callers - 1 {
		get(i + 1)
	}
	devstack.Eventually(t, time.Minute, func() error {
		c.gets.mu.Lock()
		defer c.gets.mu.Unlock()
		if n := len(c.gets.waiting); n != callers-1 {
			return fmt.Errorf("%d callers wait", n)
		}
		return nil
	})
	close(let)
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	if n := requests.Load(); n != 2+callers { // and those of Get
		t.Errorf("%d requests for %d documents read twice, want %d", n, callers, 2+callers)
	}
}
