package searchbox

import (
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestChosenValuesHaveOtherSpellings(t *testing.T) {
	var buckets []query.Bucket
	for _, value := range []string{`1.50`, `"Red"`, `"red"`, `"0a1b-ff"`, `"2026-03-01T00:00:00.000Z"`} {
		buckets = append(buckets, query.Bucket{Value: []byte(value)})
	}
	for value, want := range map[string]string{
		"1.5": `1.50`, "red": `"red"`, "0A1B-FF": `"0a1b-ff"`, "15": "", "2026-03-02": "",
		"2026-03-01": `"2026-03-01T00:00:00.000Z"`, "2026-03-01T01:00+01:00": `"2026-03-01T00:00:00.000Z"`,
	} {
		if got, ok := bucketOf(value, buckets); string(got.Value) != want || ok != (want != "") {
			t.Errorf("%s: %s, want %s", value, got.Value, want)
		}
	}
}
