package cache

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

// runSuite runs the suite of all sinks on the clients that connect returns.
func runSuite(t *testing.T, connect func(t *testing.T) *Client) {
	sinktest.Run(t, func(t *testing.T, view *views.View) sinktest.Sink {
		t.Helper()
		return sinkOf(connect(t).Store(view))
	})
	sinktest.RunFences(t, func(t *testing.T, view *views.View) func() sinktest.Sink {
		t.Helper()
		c := connect(t) // a client has no state of a view
		return func() sinktest.Sink { return sinkOf(c.Store(view)) }
	})
}

func TestRestores(t *testing.T) {
	sinktest.RunRestores(t, func(t *testing.T, view *views.View) sinktest.Restorable {
		c := testClient(t, nil)
		s := c.Store(view)
		return sinktest.Restorable{
			Store: s,
			Save: func() func() {
				copied := dump(t, c)
				return func() { restore(t, c, copied) }
			},
			Reads: map[string]func(context.Context) ([]byte, error){
				"get": func(ctx context.Context) ([]byte, error) {
					doc, _, err := s.Get(ctx, "1")
					return doc.Body, err
				},
				"lookup": sinktest.FirstOfLookup(view, s.Lookup),
			},
		}
	})
}

func sinkOf(s *Store) sinktest.Sink {
	return sinktest.Sink{Store: s, Read: func(t *testing.T, id string) (string, bool) {
		t.Helper()
		doc, state, err := s.Get(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		return string(doc.Body), state == Found
	}}
}

func TestStoreSuite(t *testing.T) {
	runSuite(t, func(t *testing.T) *Client { t.Helper(); return testClient(t, nil) })
}

func TestStoreSuiteOnValkey(t *testing.T) {
	t.Parallel()
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Program: "valkey-server", Version: "9.1.0"}})
	runSuite(t, func(t *testing.T) *Client {
		t.Helper()
		return clientOf(t, stack.Redis(), t.Name()+":", nil)
	})
}
