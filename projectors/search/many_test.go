package search

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

// TestCreateTakesOverWhatComesLate: a slow cluster creates the index after the request's timeout. The next attempt
// takes it over and does not delete it.
func TestCreateTakesOverWhatComesLate(t *testing.T) {
	t.Parallel()
	var creations, deletions atomic.Int64
	c := proxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.Method == http.MethodDelete:
			deletions.Add(1)
		case r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "orders-g1") && creations.Add(1) == 1:
			if status := forward(t, r); status != http.StatusOK {
				t.Errorf("create: answered %d", status)
			}
			w.WriteHeader(http.StatusGatewayTimeout)
			return true
		}
		return false
	})
	s := newStore(c, "orders", orderFields(), nil)
	info := sink.Info{Number: 1, Hash: "hash", Epoch: "7000-1", Created: time.Now().UTC()}
	if _, err := s.Create(t.Context(), info); err == nil || sink.Class(err) != sink.Transient {
		t.Fatalf("the late creation: %v, want a transient error", err)
	}
	g, err := s.Create(t.Context(), info)
	if err != nil {
		t.Fatal(err)
	}
	put(t, g, 5, doc("1", `{"id":1}`))
	if creations.Load() != 2 || deletions.Load() != 0 {
		t.Errorf("%d creations and %d deletions, want 2 and 0", creations.Load(), deletions.Load())
	}
	info.Created = info.Created.Add(time.Second) // another process's, of the same number
	if _, err := s.Create(t.Context(), info); err != nil || deletions.Load() != 1 {
		t.Errorf("replace a generation that a crash left: %v, %d deletions", err, deletions.Load())
	}
}

// TestManyViewsShareRequests: views that are built at the same time create a few indices at a time, and change settings
// and aliases together. A view that cannot be promoted does not prevent the promotion of the others.
func TestManyViewsShareRequests(t *testing.T) {
	t.Parallel()
	const views = 12
	var creating, most, aliases atomic.Int64
	first, let := make(chan struct{}), make(chan struct{})
	c := proxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "-g1"):
			n := creating.Add(1)
			defer creating.Add(-1)
			for old := most.Load(); n > old && !most.CompareAndSwap(old, n); old = most.Load() {
			}
			answer(w, forward(t, r), map[string]any{"acknowledged": true})
			return true
		case r.URL.Path == "/_aliases" && aliases.Add(1) == 1:
			close(first)
			<-let
		}
		return false
	})
	stores := make([]*Store, views)
	var group errgroup.Group
	for i := range stores {
		stores[i] = newStore(c, fmt.Sprintf("view%d", i), orderFields(), nil)
		group.Go(func() error {
			_, err := stores[i].Create(t.Context(), sink.Info{Number: 1, Hash: "hash"})
			return err
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	if most.Load() > createAtOnce {
		t.Errorf("%d indices were created at the same time, want at most %d", most.Load(), createAtOnce)
	}
	raw(t, c, http.MethodPut, "/"+stores[7].names.alias, nil, nil) // takes the name of an alias

	var failed atomic.Int64
	promote := func(s *Store) error {
		err := s.Promote(t.Context(), 1)
		if s == stores[7] && sink.Class(err) == sink.Fatal {
			failed.Add(1)
			return nil
		}
		return err
	}
	group.Go(func() error { return promote(stores[0]) })
	<-first
	for _, s := range stores[1:] {
		group.Go(func() error { return promote(s) })
	}
	devstack.Eventually(t, time.Minute, func() error {
		c.aliases.mu.Lock()
		defer c.aliases.mu.Unlock()
		if n := len(c.aliases.waiting); n != views-1 {
			return fmt.Errorf("%d views wait to be promoted", n)
		}
		return nil
	})
	close(let)
	if err := group.Wait(); err != nil || failed.Load() != 1 {
		t.Fatalf("promote: %v; %d views were refused, want 1", err, failed.Load())
	}
	if n := aliases.Load(); n != 1+1+(views-1) {
		t.Errorf("%d alias requests, want one, one for all others, and, as that was refused, one for each", n)
	}
	for i, s := range stores {
		infos, err := s.Generations(t.Context())
		if i == 7 {
			continue
		}
		if err != nil || len(infos) != 1 || !infos[0].Live {
			t.Errorf("view %d: %+v, %v", i, infos, err)
		}
	}
}

// forward sends a request that a proxy got to the cluster, and returns the status of the answer.
func forward(t *testing.T, r *http.Request) int {
	t.Helper()
	req, err := http.NewRequestWithContext(context.WithoutCancel(r.Context()), r.Method, devstack.Elasticsearch(t).URL()+r.URL.String(), r.Body)
	if err != nil {
		t.Error(err)
		return http.StatusBadGateway
	}
	req.Header = r.Header
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Error(err)
		return http.StatusBadGateway
	}
	defer http.DefaultClient.CloseIdleConnections()
	defer res.Body.Close()
	return res.StatusCode
}
