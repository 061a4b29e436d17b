package yamlfile

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// ParseDuration reads Go's durations and also whole days: "500ms", "12h", "7d". A negative duration is an error.
func ParseDuration(text string) (time.Duration, error) {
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
