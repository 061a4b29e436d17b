package search

import (
	"strings"
	"testing"
)

func TestCursorSetClosesTheOneUsedLongestAgo(t *testing.T) {
	s := newCursorSet(2)
	for _, step := range []struct{ before, after, evicted string }{
		{"a", "a", ""}, {"b", "b", ""}, {"a", "a2", ""}, {"c", "c", "b"}, {"c", "", ""}, {"d", "d", ""}, {"gone", "e", "a2"},
	} {
		if got := strings.Join(s.use("orders", step.before, step.after), " "); got != step.evicted {
			t.Errorf("%+v: evicted %q", step, got)
		}
	}
	if got := strings.Join(s.drain(), " "); got != "d e" {
		t.Errorf("open: %q", got)
	}
	if len(s.drain()) != 0 {
		t.Error("drained twice")
	}
}
