package valuetest_test

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"time"
)

func sqlString(v string) string { return "'" + strings.ReplaceAll(v, "'", "''") + "'" }

// yamlString quotes a text for YAML, which reads the strings of JSON.
func yamlString(v string) string {
	text, _ := json.Marshal(v)
	return string(text)
}

// filterString quotes a value for the parameter filter.
func filterString(v string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v) + `"`
}

func celString(v string) string { return strconv.Quote(v) }

func celInt(v string) string { return v }

func celDuration(v string) string { return "duration('" + v + "')" }

func celDouble(v string) string {
	switch {
	case v == "NaN" || strings.HasSuffix(v, "Infinity"):
		return "double('" + v + "')"
	case strings.ContainsAny(v, ".e"):
		return v
	}
	return v + ".0"
}

var hexPair = regexp.MustCompile("..")

func celBytes(v string) string {
	return "b'" + hexPair.ReplaceAllString(strings.TrimPrefix(v, `\x`), `\x$0`) + "'"
}

func celTimestamp(v string) string {
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05", time.DateOnly} {
		if at, err := time.Parse(layout, v); err == nil {
			return "timestamp('" + at.Format(time.RFC3339Nano) + "')"
		}
	}
	return ""
}
