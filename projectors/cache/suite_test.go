package cache

import (
	"testing"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/projectors/storetest"
	"github.com/lanternist/lanternist/views"
)

// runSuite runs the suite of all sinks on the clients that connect returns.
func runSuite(t *testing.T, connect func(t *testing.T) *Client) {
	storetest.Run(t, func(t *testing.T, view *views.View) storetest.Sink {
		t.Helper()
		return sinkOf(connect(t).Store(view))
	})
	storetest.RunFences(t, func(t *testing.T, view *views.View) func() storetest.Sink {
		t.Helper()
		c := connect(t) // a client has no state of a view
		return func() storetest.Sink { return sinkOf(c.Store(view)) }
	})
}

func sinkOf(s *Store) storetest.Sink {
	return storetest.Sink{Store: s, Read: func(t *testing.T, id string) (string, bool) {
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
	stack := devstack.PrivateStack(t, devstack.Options{Redis: &devstack.RedisOptions{Program: "valkey-server", Version: "9.1.0"}})
	runSuite(t, func(t *testing.T) *Client {
		t.Helper()
		return clientOf(t, stack.Redis(), t.Name()+":", nil)
	})
}
