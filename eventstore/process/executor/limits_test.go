package executor

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestLargeSnapshotIsNotStored(t *testing.T) {
	testplan.Subject(t, "faults/limits")
	r := longRig(t)
	var server time.Time
	r.must(r.Pool.QueryRow(t.Context(), "SELECT pg_postmaster_start_time()").Scan(&server))
	at := r.is("1", "open", process.Running)
	for size, want := range map[int]string{8<<20 - 100_000: "501", 8 << 20: ""} {
		r.Exec("DELETE FROM lanternist.snapshots")
		at.Columns["text"] = json.RawMessage(`"` + strings.Repeat("a", size) + `"`)
		r.x.saveSnapshot(t.Context(), &instance{stream: "p-1", at: at, server: server})
		r.expect(want, snapshots)
		r.is("1", "open", process.Running)
	}
}

func TestSlowFunctionIsCancelledAndRetried(t *testing.T) {
	testplan.Subject(t, "faults/limits")
	r := newPipelineRig(t, "wait")
	r.Exec("ALTER TABLE shop.seen ADD timeout text DEFAULT current_setting('statement_timeout')")
	release := r.holdLock()
	o := r.x.callSQL(t.Context(), r.calls[0])
	release()
	if o.class != failed || !strings.Contains(o.reason, "statement timeout") {
		t.Errorf("%+v", o)
	}
	if o := r.x.callSQL(t.Context(), r.calls[0]); o.class != answered {
		t.Errorf("the next attempt: %+v", o)
	}
	r.expect("10s", "SELECT timeout FROM shop.seen WHERE id = '1'")
}

func TestRetryAfterEndsAfterAnHour(t *testing.T) {
	for seconds, want := range map[string]time.Duration{"3599": time.Hour - time.Second, "3601": time.Hour, "360000": time.Hour} {
		answer := &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {seconds}}, Body: http.NoBody}
		one := &call{HTTP: &process.HTTPRequest{}}
		if o := readOutcome(answer, one, nil); o.wait != want {
			t.Errorf("%s: %+v", seconds, o)
		}
	}
}

func TestComparedInstancesAreBounded(t *testing.T) {
	testplan.Subject(t, "faults/limits")
	r := newRig(t, ordered("", "w"))
	r.send(1, "begun")
	for _, c := range []struct {
		open int
		want string
	}{{10_000, ""}, {10_001, "only 10000 of its 10001 open instances"}} {
		r.Exec(fmt.Sprintf(`INSERT INTO lanternist.instances (stream, state, status, definition)
			SELECT 'p-' || g, state, status, definition FROM lanternist.instances, generate_series(2, %d) g WHERE stream = 'p-1'
			ON CONFLICT DO NOTHING`, c.open))
		_, warnings, err := r.x.CheckChange(t.Context(), r.parse(ordered("", "w", "later")))
		r.must(err)
		expectOne(t, fmt.Sprint(c.open), warnings, c.want)
	}
}
