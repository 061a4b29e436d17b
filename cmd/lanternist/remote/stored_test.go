package remote

import (
	"strings"
	"testing"
)

// An incomplete list would hide extra documents.
func TestListOfIDsNeedsItsEnd(t *testing.T) {
	const begin = "event: ids\ndata: [\"1\",\"a: b\"]\n\n"
	for rest, want := range map[string]string{
		"event: end\ndata: {}\n\n": "",
		"":                         "ended early",
		"event: ids\ndata: [\"2":   "ended early",
		"event: problem\ndata: {\"detail\":\"no luck\"}\n\n": "no luck",
	} {
		var ids []string
		err := readIDs(strings.NewReader(begin+rest), func() {}, func(id string) error {
			ids = append(ids, id)
			return nil
		})
		if strings.Join(ids, ",") != "1,a: b" || (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q, %v; want %q", rest, ids, err, want)
		}
	}
}
