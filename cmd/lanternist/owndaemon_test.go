package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// Commands report the daemon of another deployment, and do not use it.
func TestClientRecognizesItsDaemon(t *testing.T) {
	for name, c := range map[string]struct {
		source string // of the configuration
		status string // that the daemon sends
		other  string // part of the error; "" is the right daemon
	}{
		"the same":                      {"{url: 'postgres://127.0.0.1:1/shop'}", `{"epoch": "7-1", "deployment": "7/shop/lanternist"}`, ""},
		"another slot":                  {"{url: 'postgres://127.0.0.1:1/shop', slot: own}", `{"epoch": "7-1", "deployment": "7/shop/lanternist"}`, "slot lanternist, database shop"},
		"another database":              {"{url: 'postgres://127.0.0.1:1/shop'}", `{"epoch": "7-1", "deployment": "7/crm/lanternist"}`, "database crm"},
		"a name with a slash":           {"{url: 'postgres://127.0.0.1:1/a%2Fb'}", `{"epoch": "7-1", "deployment": "7/a/b/lanternist"}`, ""},
		"while it starts":               {"{url: 'postgres://127.0.0.1:1/shop'}", `{"epoch": "", "deployment": "/crm/lanternist"}`, "database crm"},
		"an older version":              {"{url: 'postgres://127.0.0.1:1/shop'}", `{"epoch": "7-1"}`, ""},
		"a configuration without a URL": {"{url: '${NOT_SET_HERE}', tables: [public.t]}", `{"epoch": "7-1", "deployment": "7/crm/other"}`, ""},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(c.status)) }))
		text := "source: " + c.source + "\nhttp: {listen: '" + strings.TrimPrefix(server.URL, "http://") + "'}\n"
		cfg, _ := config.Parse(t.TempDir()+"/lanternist.yaml", []byte(text), func(string) (string, bool) { return "", false }) // tables and views are missing
		client, err := remote.NewClient(cfg)
		if err != nil {
			t.Fatal(err)
		}
		err = client.Get(t.Context(), "/v1/status", nil, nil)
		client.HTTP.CloseIdleConnections()
		server.Close()
		if c.other == "" && err != nil || c.other != "" && (!errors.Is(err, remote.ErrNoDaemon) || !strings.Contains(err.Error(), c.other)) {
			t.Errorf("%s: %v, want %q", name, err, c.other)
		}
	}
}

// A command must not take the place of a daemon that stops while the command waits for it.
func TestDaemonThatStopsIsNotAbsent(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"epoch": "7-1"}`)) }))
	text := "source: {url: 'postgres://127.0.0.1:1/shop'}\nhttp: {listen: '" + strings.TrimPrefix(server.URL, "http://") + "'}\n"
	cfg, _ := config.Parse(t.TempDir()+"/lanternist.yaml", []byte(text), nil) // tables and views are missing
	client, err := remote.NewClient(cfg)
	if err == nil {
		err = client.Get(t.Context(), "/v1/status", nil, nil)
		client.HTTP.CloseIdleConnections()
	}
	server.Close()
	if err != nil {
		t.Fatal(err)
	}
	if err := client.Get(t.Context(), "/v1/status", nil, nil); err == nil || errors.Is(err, remote.ErrNoDaemon) || !strings.Contains(err.Error(), "has stopped") {
		t.Errorf("after the stop: %v", err)
	}
}

// Commands that only send requests to the daemon need only the section http of the configuration.
func TestClientNeedsOnlyHTTP(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer s3cret" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = w.Write([]byte(`{"letters": [], "projectors": []}`))
	}))
	t.Setenv("HTTP_TOKEN", "s3cret")
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	text := "source: {url: '${NOT_SET_HERE}', tables: [public.*]}\nviews: [views/*.yaml]\nhttp: {token: '${HTTP_TOKEN}', listen: '" + strings.TrimPrefix(server.URL, "http://") + "'}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"status"}, {"deadletters", "list"}} {
		if code, _, stderr := lanternist(append(args, "--config", file)...); code != exitOK {
			t.Errorf("%v exits with %d: %s", args, code, stderr)
		}
	}
	server.Close()
	code, _, stderr := lanternist("deadletters", "list", "--config", file)
	if code != exitBadInput || !strings.Contains(stderr, "no daemon is running") || !strings.Contains(stderr, "NOT_SET_HERE") {
		t.Errorf("without a daemon: exit code %d: %s", code, stderr)
	}
}

func TestOtherCertificateIsRefused(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	cert, key := tlsproxy.NewAuthority(t).Issue("renewed")
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	write(t, file, fmt.Sprintf("http: {listen: '%s', tls_cert: %q, tls_key: %q}\n", server.Listener.Addr(), cert, key))
	code, _, stderr := lanternist("status", "--config", file)
	if code != exitFailed || !strings.Contains(stderr, "x509: ") || !strings.Contains(stderr, "while "+cert+" and its key are no valid pair") {
		t.Errorf("exit code %d\n%s", code, stderr)
	}
}
