package verify

import (
	"context"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
)

// busy is a view with one document, which is written before each read.
type busy struct {
	fixed
	hits event.Offset
}

func (b *busy) Get(context.Context, string, []string) ([]Held, error) {
	b.hits++
	return []Held{{Body: fmt.Appendf(nil, `{"id":1,"name":"a","hits":%d}`, uint64(b.hits)), Version: b.hits}}, nil
}

func TestQueryUnderConstantWrites(t *testing.T) {
	database, _ := sourceFor(t)
	for sql, want := range map[string]string{
		"SELECT 1 AS id, 'b' AS name, 0 AS hits":             "1 different name",
		"SELECT 1 AS id, 'a' AS name, 0 AS hits WHERE false": "1 extra",
		"SELECT 1 AS id, 'a' AS name, 0 AS hits":             "",
	} {
		view := &busy{fixed: keyed("id name hits", map[string]string{"1": ""})}
		result, err := RunQuery(t.Context(), view, Query{SQL: sql, Source: cdc.Config{URL: database.URL()}}, fast, nil)
		must(t, err)
		if got := findings(result); got != want || result.Equal() || (result.Sinks[0].Unsettled == 1) != (want == "") {
			t.Errorf("%s: got %q, want %q; equal is %t: %+v", sql, got, want, result.Equal(), result)
		}
	}
}
