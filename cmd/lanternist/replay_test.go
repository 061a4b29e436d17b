package main

import (
	"strings"
	"testing"
)

func TestReplaySummary(t *testing.T) {
	for _, c := range []struct {
		projector string
		dry       bool
		want      string
	}{
		{"relay.crm", false, "2,500 events read, 2,000 replayed, 0 parked"},
		{"queue.mail", false, "lanternist existing-rows send mail"},
		{"relay.crm", true, "2,000 would be replayed"},
		{"orders.search", false, "0 documents written"},
	} {
		got := replayOutcome{Projector: c.projector, DryRun: c.dry, Events: 2500, Touching: 2000}.summary()
		if !strings.Contains(got, c.want) || strings.Contains(got, "documents") == strings.Contains(got, "old values") {
			t.Errorf("%s: got %q, want %q", c.projector, got, c.want)
		}
	}
}
