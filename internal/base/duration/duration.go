// Package duration reads durations as users write them in configuration and view files, and has the buckets of
// their histograms.
package duration

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Parse reads Go's durations and also whole days: "500ms", "12h", "7d". A negative duration is an error.
func Parse(text string) (time.Duration, error) {
	if n, ok := strings.CutSuffix(text, "d"); ok {
		days, err := strconv.ParseUint(n, 10, 16)
		if err != nil {
			return 0, wrong(text)
		}
		return time.Duration(days) * 24 * time.Hour, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, wrong(text)
	}
	return d, nil
}

func wrong(text string) error {
	return fmt.Errorf("%q is not a duration; write 500ms, 30s, 12h or 7d", text)
}
