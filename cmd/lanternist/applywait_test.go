package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

func TestApplyWaitShowsWhyAStepRetries(t *testing.T) {
	code, stdout, stderr := applyAndWait(t, func(w http.ResponseWriter, r *http.Request) {
		const times = `"started": "2026-01-01T00:00:00Z", "finished": "2026-01-01T00:00:01Z", "plan": {}`
		if r.Method == http.MethodPost {
			fmt.Fprint(w, `{"state": "running", `+times+`, "steps": [{"subject": "t.postgres", "state": "running", "retrying": "column is ambiguous"}]}`)
			return
		}
		fmt.Fprint(w, `{"state": "done", `+times+`}`)
	})
	if code != exitOK || !strings.Contains(stderr, "t.postgres: retrying: column is ambiguous") {
		t.Errorf("exit code %d; want the step's error in:\n%s%s", code, stdout, stderr)
	}
}

func TestApplyWaitsForASlowReopening(t *testing.T) {
	for status, want := range map[int]int{http.StatusGatewayTimeout: exitOK, http.StatusNotFound: 1} {
		var polls atomic.Int64
		code, stdout, stderr := applyAndWait(t, func(w http.ResponseWriter, r *http.Request) {
			state := "done"
			if r.Method == http.MethodPost {
				state = "running"
			} else if r.URL.Path == "/v1/apply" && polls.Add(1) == 1 {
				w.WriteHeader(status)
			}
			fmt.Fprintf(w, `{"state": %q, "started": "2026-01-01T00:00:00Z", "plan": {}}`, state)
		})
		if code != want {
			t.Errorf("status %d: exit code %d:\n%s%s", status, code, stdout, stderr)
		}
	}
}

func applyAndWait(t *testing.T, daemon http.HandlerFunc) (code int, stdout, stderr string) {
	api := httptest.NewServer(daemon)
	defer api.Close()
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	text := fmt.Sprintf("source: {url: \"postgres://127.0.0.1:1/shop\", tables: [t]}\nhttp: {listen: %q}\nviews: [v.yaml]\n", api.Listener.Addr())
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return lanternist("apply", "--wait", "--config", file)
}
