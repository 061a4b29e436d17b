package reads

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestLookupPagesHaveTheEmptyID(t *testing.T) {
	for name, sink := range map[string]ticketSink{"redis": inRedis, "postgres": inPostgres} {
		t.Run(name, func(t *testing.T) {
			w := newRuledWorld(t, sink, ticketsOf(adas(""), adas("a"), adas("b")))
			for _, caller := range []string{"reader", "member"} {
				var ids []string
				for cursor, more := "", true; more && len(ids) < 5; more = cursor != "" {
					var page struct {
						Documents []struct{ ID string }
						Cursor    string
					}
					path := "?status=open&limit=1"
					if cursor != "" {
						path += "&cursor=" + cursor
					}
					must(t, json.Unmarshal(w.as(caller, path).body, &page))
					for _, d := range page.Documents {
						ids = append(ids, d.ID)
					}
					cursor = page.Cursor
				}
				if !slices.Equal(ids, []string{"", "a", "b"}) {
					t.Errorf("%s gets the ids %q", caller, ids)
				}
			}
		})
	}
}
