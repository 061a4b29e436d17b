package search

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

// FuzzCursor checks that every text is either a valid cursor of this query or a bad query.
func FuzzCursor(f *testing.F) {
	p := &plan{Plan: &query.Plan{Query: query.Query{Text: "a", Filters: []query.Filter{{Field: "b", Values: []string{"c"}}}, Sort: []query.Sort{{Field: "d"}}}}}
	good, err := cursor{PIT: "pit", After: []byte(`[1,"x"]`), Query: p.fingerprint(), Total: 3, Relation: "eq"}.encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	for _, text := range []string{"", "e30", "bnVsbA", "eyJwIjoicCIsImEiOlsxXX0", "eyJhIjpudWxsfQ", "*"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := decodeCursor(text, p)
		if err != nil {
			if !errors.Is(err, query.ErrBadQuery) {
				t.Fatalf("%q: %v", text, err)
			}
			return
		}
		again, err := c.encode()
		if err != nil {
			t.Fatal(err)
		}
		if same, err := decodeCursor(again, p); err != nil || same.PIT != c.PIT || same.Total != c.Total {
			t.Fatalf("%q is %+v, and then %+v, %v", text, c, same, err)
		}
	})
}
