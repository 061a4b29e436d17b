package backoff

import (
	"net/http"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	const limit = 24 * time.Hour
	now := time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)
	for _, test := range []struct {
		value, date string
		want        time.Duration
	}{
		{"", "", 0}, {"0", "", 0}, {"120", "", 2 * time.Minute}, {"-5", "", 0}, {"soon", "", 0}, {"9999999999", "", limit},
		{"Thu, 24 Dec 2026 12:00:30 GMT", "", 30 * time.Second},
		{"Thu, 24 Dec 2026 11:00:00 GMT", "", 0},
		{"Thu, 24 Dec 2026 13:00:30 GMT", "Thu, 24 Dec 2026 13:00:00 GMT", 30 * time.Second}, // the receiver's clock is an hour ahead
		{"Fri, 31 Dec 2027 12:00:00 GMT", "", limit},
	} {
		header := http.Header{"Retry-After": {test.value}, "Date": {test.date}}
		if got := RetryAfter(header, now, limit); got != test.want {
			t.Errorf("Retry-After %q at %q: %s, want %s", test.value, test.date, got, test.want)
		}
	}
}
