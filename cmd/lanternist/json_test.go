package main

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/wire"
)

func TestJSONIsAskedFor(t *testing.T) {
	for _, c := range []struct {
		args []string
		want bool
	}{{[]string{"status", "--json"}, true}, {[]string{"status"}, false}, {[]string{"version"}, false}} {
		found, err := parse(c.args, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		if got := wantsJSON(found); got != c.want {
			t.Errorf("%q: %t", c.args, got)
		}
	}
}

func TestStatusShowsJobs(t *testing.T) {
	var out bytes.Buffer
	left := 3.2
	printJobs(&out, []wire.Job{
		{Kind: "verify", Subject: "customers", State: wire.JobDone, Unit: "documents"},
		{Kind: "rebuild", Subject: "order_summary", State: wire.JobRunning, Unit: "documents",
			Done: 12_000, Total: 48_000, Percent: 25, Rate: 11_893.4, Left: &left},
	})
	if want := "running  rebuild order_summary: 12,000 of 48,000 documents (25.0%), 11,893/s, 3s left\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

// TestStatusNamesItsValues checks that the time of the start is not shown as that of being ready, and the number of
// writes not as that of documents.
func TestStatusNamesItsValues(t *testing.T) {
	s := &wire.Status{Ready: true, Started: time.Date(2026, 1, 31, 12, 0, 0, 0, time.Local)}
	s.Projectors = []wire.ProjectorStatus{{Projector: "orders.cache", Documents: 100_001}}
	var out bytes.Buffer
	if err := (&statusCmd{}).print(&app{ctx: t.Context(), stdout: &out}, s); err != nil {
		t.Fatal(err)
	}
	for text, shown := range map[string]bool{
		"running since 2026-01-31 12:00:00": true, "ready since": false,
		"WRITES": true, "100,001": true, "DOCUMENTS": false,
	} {
		if strings.Contains(out.String(), text) != shown {
			t.Errorf("%q is shown: %t, want %t:\n%s", text, !shown, shown, out.String())
		}
	}
}
