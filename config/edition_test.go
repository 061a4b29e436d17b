package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestEditionChoosesDefaults(t *testing.T) {
	for text, want := range map[string]string{
		"":              "0 evolve exit sink false 50000 50ms",
		"edition: 2026": "0 evolve exit sink false 50000 50ms",
		"edition: 2027": "2027 follow recover mirror true 1000000 10s",
		"edition: 0":    "edition must be 2027",
		"edition: 2028": "edition must be 2027",

		"edition: 2027\nmirror: {index_columns: }\nprojectors: {backoff_max: 2s}": "true 1000000 2s",
		"edition: 2027\nmirror: {index_columns: false}\nhttp: {wait_for: sink}":   "recover sink false",
		"edition: 2027\nprojectors: {backoff_first: 50ms}":                        "1000000 50ms",
		"edition: 2027\nprojectors: {overrides: {queue.q: {backoff_first: 1s}}}":  "1000000 1s",
	} {
		c, err := Parse("l.yaml", []byte(minimal+text), someVariables)
		got := fmt.Sprintln(c.Edition, c.Source.SchemaChange, c.Source.OnGap, c.HTTP.WaitFor, c.Mirror.IndexColumns,
			c.Snapshot.RangeRows, c.FirstRedelivery("queue.q"))
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}
