package relay_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
)

func TestClientKeepsAConnectionForEachRequest(t *testing.T) {
	const concurrency = 120 // more than the defaults of package http
	var arrived sync.WaitGroup
	var connections atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		arrived.Done()
		arrived.Wait()
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	client := relay.NewHTTPClient(relay.Address{Concurrency: concurrency}, 1, nil)
	post := func(ctx context.Context, _ *relay.Message) error {
		_, err := client.Call(ctx, outgoing.Request{Method: http.MethodPost, URL: &url.URL{Scheme: "http", Host: server.Listener.Addr().String()}})
		return err
	}
	for range 2 {
		arrived.Add(concurrency)
		if rejected, err := relay.SendEach(t.Context(), make([]relay.Message, concurrency), client.Parallel, post); err != nil || len(rejected) > 0 {
			t.Fatalf("rejected %v, error %v", rejected, err)
		}
	}
	if got := connections.Load(); got != concurrency {
		t.Errorf("%d connections for two rounds, want %d", got, concurrency)
	}
	if err := errors.Join(client.Close(), post(t.Context(), nil)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a request after Close: %v", err)
	}
}
