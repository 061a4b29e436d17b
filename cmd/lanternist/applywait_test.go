package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestApplyWaitShowsWhyAStepRetries(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const times = `"started": "2026-01-01T00:00:00Z", "finished": "2026-01-01T00:00:01Z", "plan": {}`
		if r.Method == http.MethodPost {
			fmt.Fprint(w, `{"state": "running", `+times+`, "steps": [{"subject": "t.postgres", "state": "running", "retrying": "column is ambiguous"}]}`)
			return
		}
		fmt.Fprint(w, `{"state": "done", `+times+`}`)
	}))
	defer api.Close()
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	text := fmt.Sprintf("source: {url: \"postgres://127.0.0.1:1/shop\", tables: [t]}\nhttp: {listen: %q}\nviews: [v.yaml]\n", api.Listener.Addr())
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := lanternist("apply", "--wait", "--config", file)
	if code != exitOK || !strings.Contains(stderr, "t.postgres: retrying: column is ambiguous") {
		t.Errorf("exit code %d; want the step's error in:\n%s%s", code, stdout, stderr)
	}
}
