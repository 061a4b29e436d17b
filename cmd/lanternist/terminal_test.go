package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/output"
)

// forged is a value that colors the terminal, reverses the text and begins a line.
const forged = "c\x1b[31m\u009b2J\x7f\u202e\nFORGED"

func wantNoControls(t *testing.T, what any, printed string) {
	t.Helper()
	isControl := func(r rune) bool { return r != '\n' && unicode.In(r, unicode.Cc, unicode.Bidi_Control) }
	if strings.ContainsFunc(printed, isControl) || strings.Contains(printed, "\nFORGED") || !strings.Contains(printed, "FORGED") {
		t.Errorf("%v does not print the value in its escaped form:\n%q", what, printed)
	}
}

// TestCommandsEscapeData runs commands against an API whose answers have control characters in their data.
func TestCommandsEscapeData(t *testing.T) {
	value, err := json.Marshal(forged)
	if err != nil {
		t.Fatal(err)
	}
	const event = `{"offset": "1", "event_id": VALUE, "event_type": VALUE, "subject": VALUE, "data": {"changed": [VALUE]}}`
	const fields = `"fields": [{"path": VALUE, "was": VALUE, "is": VALUE}]`
	answers := map[string]string{
		"/v1/status":            `{}`,
		"/v1/views/t/1/history": `{"changes": [{"correlation_id": VALUE, "events": [VALUE], "error": VALUE, ` + fields + `}]}`,
		"/v1/views/t/1/diff":    `{"was": {}, "is": {}, ` + fields + `}`,
		"/v1/events":            `{"done": true, "events": [` + event + `]}`,
		"/v1/events/chain":      `{"missing": VALUE, "events": [{"event": ` + event + `}]}`,
	}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("cursor") { // ends events tail after its first page
			http.Error(w, "the end", http.StatusGone)
			return
		}
		fmt.Fprint(w, strings.ReplaceAll(answers[r.URL.Path], "VALUE", string(value)))
	}))
	defer api.Close()
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	text := fmt.Sprintf("source: {url: \"postgres://127.0.0.1:1/shop\", tables: [t]}\nhttp: {listen: %q}\nviews: [v.yaml]\n", api.Listener.Addr())
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{
		"history t 1", "history t 1 --json", "diff t 1 --from 0/1", "events chain 1", "events tail --from 1", "events tail --from 1 --json",
	} {
		_, stdout, stderr := lanternist(append(strings.Fields(command), "--config", file)...)
		wantNoControls(t, command+stderr, stdout)
	}
	_, stdout, stderr := lanternist("events", "export", "--config", file)
	wantNoControls(t, "events export", stdout)
	var exported struct{ Subject string }
	if err := json.Unmarshal([]byte(stdout), &exported); err != nil || exported.Subject != forged {
		t.Errorf("the exported subject is %q: %v\n%s", exported.Subject, err, stderr)
	}
	_, _, stderr = lanternist("config", "--config", strings.ReplaceAll(forged, "\n", ""))
	wantNoControls(t, "an error", stderr)
}

func TestLogsEscapeData(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		var log bytes.Buffer
		a := &app{stderr: output.NewWriter(&log)}
		a.logger(config.Log{Format: format}).Info(forged, "id", forged, "delete", "\x7f")
		wantNoControls(t, format, log.String())
		if format == "json" && !json.Valid(log.Bytes()) {
			t.Errorf("the log is not JSON: %s", log.String())
		}
	}
}
