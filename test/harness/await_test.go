package harness

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestAwaitWaitsForRelays(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != "Bearer key":
			t.Errorf("%s has no credential", r.URL)
		case r.URL.Path == "/v1/status":
			state := "starting"
			if asked.Add(1) == 3 {
				state = "running"
			}
			fmt.Fprintf(w, `{"projectors": [{"projector": "relay.hook", "state": %q}]}`, state)
		}
	}))
	defer server.Close()
	api := API{URL: server.URL, Credential: "key"}
	if err := api.Await(t.Context(), Readable, time.Minute); err != nil || asked.Load() != 0 {
		t.Errorf("Readable: %v after %d requests for the status, want none", err, asked.Load())
	}
	if err := api.Await(t.Context(), Working, time.Minute); err != nil || asked.Load() != 3 {
		t.Errorf("Working: %v after %d requests for the status, want 3", err, asked.Load())
	}
}

func TestAwaitReturnsTheLastAnswer(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked.Add(1) == 2 {
			cancel()
		}
		http.Error(w, "orders.cache is building", http.StatusServiceUnavailable)
	}))
	defer server.Close()
	err := API{URL: server.URL}.Await(ctx, Working, time.Minute)
	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "orders.cache is building") {
		t.Errorf("error %v, want the cause and the answer", err)
	}
}
