package yamlfile_test

import (
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

func TestParse(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{"500ms": 500 * time.Millisecond, "1h30m": 90 * time.Minute, "7d": 7 * day, "36500d": 36500 * day, "0d": 0} {
		if got, err := yamlfile.ParseDuration(text); err != nil || got != want {
			t.Errorf("%s is read as %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", "7", "-1s", "-7d", "1.5d", "70000d", "7 days", "soon"} {
		if got, err := yamlfile.ParseDuration(text); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
}
