package search

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

// serverOf returns a client of a server that imitates Elasticsearch.
func serverOf(t *testing.T, answer func(r *http.Request) string) *Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(elasticHeader, "Elasticsearch")
		_, _ = io.Copy(io.Discard, r.Body)
		_, _ = io.WriteString(w, answer(r))
	}))
	t.Cleanup(server.Close)
	c := clientOf(t, Config{URLs: []string{server.URL}})
	c.product.Store(elasticsearch)
	return c
}

func TestAbandonedPageKeepsItsCursor(t *testing.T) {
	t.Parallel()
	for cursorText, want := range map[string]int64{"": 1, "of a later page": 0} {
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		var closed atomic.Int64
		c := serverOf(t, func(r *http.Request) string {
			if r.Method == http.MethodDelete {
				closed.Add(1)
			} else {
				leave()
				<-r.Context().Done()
			}
			return "{}"
		})
		s := newStore(c, "orders", orderFields(), nil)
		p, err := s.plan(query.Query{})
		if err != nil {
			t.Fatal(err)
		}
		p.Query.Cursor = cursorText
		if _, err := s.page(ctx, p, object{}, cursor{PIT: "pit"}); !errors.Is(err, context.Canceled) || closed.Load() != want {
			t.Errorf("cursor %q: got %v, and closed %d points in time; want %d", cursorText, err, closed.Load(), want)
		}
	}
}

func TestJoinedRequestOutlivesItsFirstCaller(t *testing.T) {
	t.Parallel()
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	left := make(chan struct{})
	j := &joiner[string, string]{client: serverOf(t, func(*http.Request) string { return "{}" })}
	j.send = func(ctx context.Context, items []string) ([]string, error) {
		leave()
		<-left
		return items, ctx.Err()
	}
	other := &joined[string, string]{item: "1", done: make(chan struct{})}
	j.waiting = append(j.waiting, other)
	if _, err := j.do(ctx, "2"); !errors.Is(err, context.Canceled) {
		t.Errorf("the caller that left got %v", err)
	}
	close(left)
	if <-other.done; other.err != nil {
		t.Errorf("the other caller got %v", other.err)
	}
}
