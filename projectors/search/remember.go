package search

import (
	"strconv"
	"strings"
	"time"
)

// remembersMax is how long Elasticsearch is relied on to remember a deletion, whatever index.gc_deletes is. It keeps
// deletions in memory only, and a shard loses them when it restarts or moves to another node.
const remembersMax = 20 * time.Second

// Remembers implements sink.Store.
func (s *Store) Remembers() time.Duration { return min(s.gcDeletes(), remembersMax) }

// gcDeletes returns index.gc_deletes, which the view's settings can set.
func (s *Store) gcDeletes() time.Duration {
	text, ok := s.index.settings["index.gc_deletes"].(string)
	if !ok {
		return s.client.cfg.GCDeletes
	}
	d, ok := parseTime(text)
	if !ok {
		return s.client.cfg.GCDeletes
	}
	return max(d, time.Millisecond)
}

// timeUnits are the units of time that Elasticsearch accepts.
var timeUnits = []struct {
	suffix string
	unit   time.Duration
}{
	{"nanos", time.Nanosecond}, {"micros", time.Microsecond}, {"ms", time.Millisecond},
	{"s", time.Second}, {"m", time.Minute}, {"h", time.Hour}, {"d", 24 * time.Hour},
}

// parseTime reads a time value as Elasticsearch does: "60s", "1h".
func parseTime(text string) (time.Duration, bool) {
	text = strings.ToLower(strings.TrimSpace(text))
	for _, u := range timeUnits {
		if digits, ok := strings.CutSuffix(text, u.suffix); ok {
			n, err := strconv.ParseInt(strings.TrimSpace(digits), 10, 64)
			return time.Duration(n) * u.unit, err == nil
		}
	}
	return 0, false
}
