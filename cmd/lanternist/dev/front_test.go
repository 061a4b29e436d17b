package dev

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOnlyReadsAreRepeatedInTheNextSession(t *testing.T) {
	for method, want := range map[string]int{http.MethodGet: http.StatusNotFound, http.MethodPost: http.StatusServiceUnavailable} {
		next := httptest.NewServer(http.NotFoundHandler())
		t.Cleanup(next.Close)
		f := &front{server: next.Config}
		ending := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			t.Cleanup(f.forward(next.Listener.Addr()))
			w.WriteHeader(http.StatusServiceUnavailable)
		}))
		t.Cleanup(ending.Close)
		t.Cleanup(f.forward(ending.Listener.Addr()))

		answer := httptest.NewRecorder()
		if f.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), method, "/", nil)); answer.Code != want {
			t.Errorf("%s: status %d, want %d", method, answer.Code, want)
		}
	}
}
