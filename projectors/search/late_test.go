package search

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

// TestRestartedShardForgetsDeletions shows why versions do not replace terms: after a close and an open of the index, an
// older write brings a deleted document back, unless it has an older term.
func TestRestartedShardForgetsDeletions(t *testing.T) {
	t.Parallel()
	c := client(t)
	s := fenced(t, newStore(c, "orders", orderFields(), nil), 1)
	g := live(t, s, 1)
	exists := func() bool {
		_, ok, err := s.Get(t.Context(), "1")
		if err != nil {
			t.Fatal(err)
		}
		return ok
	}
	put(t, g, 10, doc("1", `{"id":1}`))
	put(t, g, 20, gone("1"))
	put(t, g, 19, doc("1", `{"id":1}`))
	if exists() {
		t.Error("the document is back, though the index remembers the deletion")
	}
	raw(t, c, http.MethodPost, "/"+s.names.generation(1).index+"/_close", nil, nil)
	raw(t, c, http.MethodPost, "/"+s.names.generation(1).index+"/_open?wait_for_active_shards=1", nil, nil)
	fenced(t, newStore(c, "orders", orderFields(), nil), 2)
	if _, err := g.Write(t.Context(), 19, []views.Document{doc("1", `{"id":1}`)}); !errors.Is(err, journal.ErrFenced) {
		t.Errorf("late write: %v", err)
	}
	if s.Leave(); exists() {
		t.Error("the document is back")
	}
}

// A proxy answers a request with 504, and delivers it after the document was deleted and the shard has restarted.
func TestAbandonedRequestChangesNothing(t *testing.T) {
	t.Parallel()
	var late atomic.Pointer[http.Request]
	var body []byte
	c := proxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/_bulk") || late.Load() != nil {
			return false
		}
		body, _ = io.ReadAll(r.Body)
		late.Store(r)
		w.WriteHeader(http.StatusGatewayTimeout)
		return true
	})
	s := fenced(t, newStore(c, "orders", orderFields(), nil), 1)
	g := live(t, s, 1)
	if _, err := g.Write(t.Context(), 10, []views.Document{doc("1", `{"id":1}`)}); !errors.Is(err, sink.ErrUnanswered) {
		t.Fatalf("write: %v", err)
	}
	put(t, g, 10, doc("1", `{"id":1}`))
	put(t, g, 20, gone("1"))
	raw(t, c, http.MethodPost, "/"+s.names.generation(1).index+"/_close", nil, nil)
	raw(t, c, http.MethodPost, "/"+s.names.generation(1).index+"/_open?wait_for_active_shards=1", nil, nil)
	r := late.Load()
	if _, err := devstack.Exchange(t.Context(), servers.HTTPClient, r.Method, c.cfg.URLs[0]+r.URL.String(), r.Header, bytes.NewReader(body)); err != nil {
		t.Fatal(err)
	}
	if _, found, err := s.Get(t.Context(), "1"); found || err != nil {
		t.Errorf("the deleted document: found %t, %v", found, err)
	}
}
