package httpapi

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
)

func TestEntranceAnswersWhileTheDaemonStarts(t *testing.T) {
	e, err := Enter(t.Context(), route.Config{Listen: "127.0.0.1:0", Deployment: "/shop/lanternist", Token: "s3cret"}, quiet)
	must(t, err)
	address := e.listener.Addr().String()
	client := &http.Client{}
	defer client.CloseIdleConnections()
	get := func(path, token string) (int, string) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+path, nil)
		must(t, err)
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		res, err := client.Do(req)
		must(t, err)
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		must(t, err)
		if strings.HasPrefix(path, "/v1/views/") && res.Header.Get(route.NotRunHeader) != route.NotRun {
			t.Errorf("%s: another node would not repeat the request: %v", path, res.Header)
		}
		return res.StatusCode, string(body)
	}
	e.Report("it waits for pid 42")
	for _, c := range []struct {
		path, token string
		status      int
		says, not   string
	}{
		{"/healthz", "", 200, `"starting"`, ""},
		{"/readyz", "", 503, "the daemon is starting", "pid 42"}, // this page needs no token
		{"/readyz?for=reads", "", 503, "the daemon is starting", "pid 42"},
		{"/readyz?for=writes", "", 422, "must be reads", ""},
		{"/metrics", "s3cret", 200, "lanternist_ready 0", ""},
		{"/metrics", "", 401, "Bearer", "lanternist_ready"},
		{"/v1/views/orders/1", "s3cret", 503, "pid 42", ""},
		{"/v1/status", "", 401, "Bearer", "pid 42"},
	} {
		status, body := get(c.path, c.token)
		if status != c.status || !strings.Contains(body, c.says) || c.not != "" && strings.Contains(body, c.not) {
			t.Errorf("%s: %d %s, want %d with %q and without %q", c.path, status, body, c.status, c.says, c.not)
		}
	}
	_, body := get("/v1/status", "s3cret")
	var status wire.Status
	must(t, json.Unmarshal([]byte(body), &status))
	if status.Ready || status.Starting != "it waits for pid 42" || status.Deployment != "/shop/lanternist" {
		t.Errorf("status: %s", body)
	}

	if _, err := Enter(t.Context(), route.Config{Listen: address}, quiet); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a second one on the same port: %v", err)
	}
	listener, err := e.Leave()
	must(t, err)
	if _, err := Enter(t.Context(), route.Config{Listen: address}, quiet); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("the port was free for a moment: %v", err)
	}
	w := newWorld(t, nil)
	server := &http.Server{Handler: w.server.Handler(), ReadHeaderTimeout: time.Minute}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	if status, body := get("/readyz", ""); status != 200 {
		t.Errorf("after the start: %d %s", status, body)
	}
	must(t, server.Close())
	<-served
}
