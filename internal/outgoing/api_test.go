package outgoing

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

func TestCallIsSentOnceAndItsErrorHasNoSecret(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if r.URL.Path == "/broken" {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, "too\n busy")
	}))
	defer server.Close()
	api := &API{
		HTTP:   Options{NoKeepAlive: true}.Client(),
		Decode: func(e *StatusError, _ http.Header, body []byte) { e.Message = string(body) },
	}
	for path, want := range map[string]string{"/busy": "/busy: 503 Service Unavailable: too busy", "/broken": "/broken: EOF"} {
		requests.Store(0)
		u := &url.URL{Scheme: "http", Host: server.Listener.Addr().String(), Path: path, RawQuery: "signature=secret"}
		_, err := api.Call(t.Context(), Request{Method: http.MethodPut, URL: u, Body: []byte("body")})
		if err == nil || !strings.HasSuffix(err.Error(), want) || strings.Contains(err.Error(), "secret") || requests.Load() != 1 {
			t.Errorf("%v after %d requests, want %q", err, requests.Load(), want)
		}
		if _, refused := errors.AsType[*StatusError](err); refused != (path == "/busy") {
			t.Errorf("%s: the error is a StatusError: %t", path, refused)
		}
	}
}
