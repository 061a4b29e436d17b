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

func TestStatusCheckFailsForAStoppedConsumer(t *testing.T) {
	for _, projector := range []string{"relay.hook", "queue.work", "process.order", "audit"} {
		for state, want := range map[string]int{"stopped": exitFailed, "waiting": exitFailed, "retrying": exitOK, "running": exitOK} {
			api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprintf(w, `{"ready": true, "kept": [{"projector": "queue.old"}],
					"projectors": [{"projector": %q, "state": %q, "error": "410 Gone"}]}`, projector, state)
			}))
			file := filepath.Join(t.TempDir(), "lanternist.yaml")
			if err := os.WriteFile(file, fmt.Appendf(nil, "http: {listen: %q}", api.Listener.Addr()), 0o600); err != nil {
				t.Fatal(err)
			}
			code, _, stderr := lanternist("status", "--check", "--config", file)
			if code != want || code == exitFailed && !strings.Contains(stderr, projector+" is "+state+": 410 Gone") {
				t.Errorf("%s is %s: exit code %d, want %d: %s", projector, state, code, want, stderr)
			}
			api.Close()
		}
	}
}
