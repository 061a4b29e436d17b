package stream

import (
	"io"
	"testing"
	"time"

	"github.com/lanternist/lanternist/store/deadletter"
)

func TestRetriesEndAfterADay(t *testing.T) {
	r := &Retry{Temporary: func(error) bool { return true }, First: 5 * time.Second}
	var l deadletter.Letter
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	end, pause := now.Add(24*time.Hour), r.First
	for r.schedule(&l, io.EOF, now); !l.RetryAt.IsZero(); r.schedule(&l, io.EOF, now) {
		if want := earlier(now.Add(pause), end); !l.RetryAt.Equal(want) || !want.After(now) {
			t.Fatalf("the retry after %v is at %v, want %v", now, l.RetryAt, want)
		}
		now, pause = l.RetryAt, min(2*pause, time.Hour)
	}
	if !now.Equal(end) {
		t.Errorf("the last retry is at %v, want %v", now, end)
	}
}
