package search

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestCursorOfLongSortValues(t *testing.T) {
	t.Parallel()
	c := client(t)
	s, g := orders(t, c)
	long := strings.Repeat("灯", keywordIgnoreAbove-1)
	put(t, g, 1, doc("1", `{"status":"`+long+`a"}`), doc("2", `{"status":"`+long+`b"}`), doc("3", `{"status":"🍕"}`), doc("4", `{}`))
	q := query.Query{Size: 1, Sort: []query.Sort{{Field: "status"}}, After: 1}
	var got []string
	for range 4 {
		page := found(t, s, q)
		got, q.Cursor = append(got, ids(page.Hits)...), page.Cursor
		if len(q.Cursor) > afterBytesMax {
			t.Fatalf("the cursor has %d bytes", len(q.Cursor))
		}
		if len(got) == 1 {
			restarted := newStore(clientOf(t, c.cfg), "orders", orderFields(), nil)
			if _, err := restarted.Search(t.Context(), q); !errors.Is(err, query.ErrCursorExpired) {
				t.Errorf("in another process: %v", err)
			}
		}
	}
	if !slices.Equal(got, []string{"1", "2", "3", "4"}) {
		t.Errorf("the pages have %q", got)
	}
}

func TestOldestLongSortValuesExpire(t *testing.T) {
	var kept longSorts
	var keys []string
	for i := range byte(3) {
		keys = append(keys, kept.keep(bytes.Repeat([]byte{i}, longSortsBytesMax/2)))
	}
	for i, key := range keys {
		if gone := kept.find(key) == nil; gone != (i == 0) {
			t.Errorf("value %d has expired: %t", i, gone)
		}
	}
}
