package search

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// TestRestartedShardForgetsDeletions shows why Remembers does not rely on gc_deletes: after a close and an open of the
// index an older write brings a deleted document back.
func TestRestartedShardForgetsDeletions(t *testing.T) {
	t.Parallel()
	c := client(t)
	s, g := orders(t, c)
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
	put(t, g, 19, doc("1", `{"id":1}`))
	if !exists() {
		t.Skip("this Elasticsearch remembers deletions")
	}
	if s.Remembers() > time.Minute {
		t.Errorf("the store relies on deletions for %v", s.Remembers())
	}
}

// TestPausedWriteSendsNothing checks that after a pause neither a request nor the rest of one is sent.
func TestPausedWriteSendsNothing(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	c := proxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		requests.Add(1)
		return false
	})
	w := &write{client: c, target: "orders", docs: []views.Document{gone("1")}}
	w.called.set(time.Now().Add(-sendWithin - time.Second))
	chunk := c.chunk()
	w.fill(chunk)
	if err := w.finish(t.Context(), chunk); !errors.Is(err, errLate) || sink.Class(err) != sink.Transient || requests.Load() != 0 {
		t.Errorf("a write that was paused: %v after %d requests, want a transient error and none", err, requests.Load())
	}
	body := newBulkBody([]byte("document"), nil)
	if n, err := body.Read(make([]byte, 4)); n != 4 || err != nil {
		t.Errorf("read: %d, %v", n, err)
	}
	body.last.set(time.Now().Add(-sendWithin - time.Second))
	if n, err := body.Read(make([]byte, 4)); n != 0 || !errors.Is(err, errLate) {
		t.Errorf("read after a pause: %d, %v", n, err)
	}
}
