package main

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
)

// scriptedAnswer is what a daemon answers after some time.
type scriptedAnswer struct {
	after  time.Duration
	status int
	body   string
}

// applyScript has the answers to the requests for /v1/apply, in order. The last one is repeated.
type applyScript []scriptedAnswer

func (s *applyScript) RoundTrip(r *http.Request) (*http.Response, error) {
	next := scriptedAnswer{body: "{}"}
	if r.URL.Path == "/v1/apply" {
		if next = (*s)[0]; len(*s) > 1 {
			*s = (*s)[1:]
		}
	}
	if err := cmp.Or(r.Context().Err(), backoff.Sleep(r.Context(), next.after)); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: cmp.Or(next.status, http.StatusOK), Body: io.NopCloser(strings.NewReader(next.body))}, nil
}

func TestApplyWithADaemonThatIsSlowOrReopens(t *testing.T) {
	report := func(state string, second int, files string) scriptedAnswer {
		return scriptedAnswer{body: fmt.Sprintf(`{"state": %q, "started": "2026-01-01T00:00:0%dZ", "plan": {"files": %q}}`, state, second, files)}
	}
	running, done := report("running", 0, "own"), report("done", 0, "own")
	starting := scriptedAnswer{30 * time.Second, http.StatusServiceUnavailable, `{"detail": "it waits for its journal"}`}
	for name, c := range map[string]struct {
		script          applyScript
		printed, result string
	}{
		"accepts slowly":  {applyScript{{after: 4 * time.Minute, body: done.body}}, "waiting: the daemon has not answered yet", "done"},
		"never accepts":   {applyScript{{after: time.Hour}}, "waiting:", "may have accepted the change"},
		"continues":       {applyScript{running, starting, starting, report("done", 1, "own")}, "waiting: it waits for its journal", "done"},
		"stays closed":    {applyScript{running, starting}, "waiting:", "no progress after 5m0s: it waits for its journal"},
		"falls silent":    {applyScript{running, {after: time.Hour}}, "waiting:", "no progress after 5m0s: the daemon does not answer"},
		"forgets the job": {applyScript{running, {status: http.StatusNotFound}}, "", "was accepted, and the daemon continues it"},
		"has other files": {applyScript{running, report("done", 1, "other")}, "", stateReplaced},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := &config.Config{Dir: t.TempDir(), HTTP: config.HTTP{Listen: "127.0.0.1:1"}}
				client, err := remote.NewClient(cfg)
				if err != nil {
					t.Fatal(err)
				}
				client.HTTP.Transport = &c.script
				var printed strings.Builder
				a, command := &app{ctx: t.Context(), stderr: &printed}, &applyCmd{}
				answer, err := command.start(a, cfg, client)
				if err == nil {
					answer, err = command.follow(a.ctx, a, client, answer)
				}
				if err != nil {
					answer.State = err.Error()
				}
				if !strings.Contains(answer.State, c.result) || !strings.Contains(printed.String(), c.printed) {
					t.Errorf("the result is %q, want %q; it has printed:\n%s", answer.State, c.result, &printed)
				}
			})
		})
	}
}
