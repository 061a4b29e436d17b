package webhook

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/relaytest"
)

func TestErrorClasses(t *testing.T) {
	var status atomic.Int32
	var others atomic.Int32 // requests for an address that a redirect names
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/other" {
			others.Add(1)
			return
		}
		w.Header().Set("Location", "/other")
		w.WriteHeader(int(status.Load()))
		_, _ = io.WriteString(w, "the reason")
	}))
	defer server.Close()
	target := open(t, server.URL)
	defer target.Close()
	meanings := map[int]string{}
	for want, codes := range map[string][]int{
		"fatal": {410}, "busy": {429}, "permanent": {400, 409, 413, 415, 422, 431}, "transient": {408, 500, 501},
		"unavailable": {301, 302, 307, 308, 401, 402, 403, 404, 405, 407, 425, 502, 503, 504},
	} {
		for _, code := range codes {
			meanings[code] = want
		}
	}
	for code, want := range meanings {
		status.Store(int32(code))
		rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 1)})
		if err != nil || len(rejected) != 1 {
			t.Errorf("%d: rejected %v, %v", code, rejected, err)
			continue
		}
		got := rejected[0].Err
		if meaning(got) != want || !strings.Contains(got.Error()+sink.Hint(got), advice(code, nil)) {
			t.Errorf("%d is %s with the text %q, want %s", code, meaning(got), got, want)
		}
		if text := fmt.Sprintf("%d %s: the reason", code, http.StatusText(code)); !strings.Contains(got.Error(), text) {
			t.Errorf("%v: want %q in it", got, text)
		}
	}
	if others.Load() > 0 {
		t.Error("a redirect was followed")
	}
}

func TestNoConnection(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	target := open(t, server.URL)
	defer target.Close()
	m := relaytest.Message(target, "a", 1)
	if got := meaning(target.post(t.Context(), &m)); got != "unavailable" {
		t.Errorf("a connection that breaks after the request is %s", got)
	}
	server.Close()
	if got := meaning(target.post(t.Context(), &m)); got != "busy" {
		t.Errorf("a refused connection is %s", got)
	}
}

func meaning(err error) string {
	switch {
	case errors.Is(err, relay.ErrBusy):
		return "busy"
	case errors.Is(err, relay.ErrUnavailable):
		return "unavailable"
	}
	return sink.Class(err).String()
}

// TestErrorsHaveNoSecrets: a server repeats what it has received.
func TestErrorsHaveNoSecrets(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, "Cannot POST %s\nwith %s for %s", r.URL.Path, r.URL.RawQuery, r.Header.Get("Authorization"))
	}))
	address := strings.Replace(server.URL, "://", "://user:hidden1@", 1) + "/services/hidden2?token=hidden3"
	target := open(t, address)
	defer target.Close()
	send := func() string {
		rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 1)})
		if err != nil || len(rejected) != 1 {
			t.Fatalf("rejected %v, %v", rejected, err)
		}
		return rejected[0].Err.Error()
	}
	answered := send()
	server.Close()
	for _, text := range []string{answered, send()} {
		if strings.Contains(text, "hidden") || strings.Contains(text, "dXNlcjpoaWRkZW4x") || !strings.Contains(text, server.URL) {
			t.Errorf("%s", text)
		}
	}
	if !strings.Contains(answered, "Cannot POST ****") {
		t.Errorf("%s", answered)
	}
}
