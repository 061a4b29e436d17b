package search

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestEditedCursorOfAnotherView(t *testing.T) {
	t.Parallel()
	c := client(t)
	all, g := orders(t, c)
	put(t, g, 1, many(5)...)
	one := newStore(c, "one", orderFields(), nil)
	put(t, live(t, one, 1), 1, many(1)...)
	q := query.Query{Size: 1, Facets: []string{"status"}, After: 1}
	genuine := found(t, all, q).Cursor
	edited, err := readCursor(genuine)
	if err != nil {
		t.Fatal(err)
	}
	edited.Definition, edited.After = "", json.RawMessage("[1000000000]") // a page without hits
	if q.Cursor, err = edited.encode(); err != nil {
		t.Fatal(err)
	}
	restarted := clientOf(t, c.cfg)
	for _, s := range []*Store{one, newStore(restarted, "one", orderFields(), nil)} {
		if result, err := s.Search(t.Context(), q); !errors.Is(err, query.ErrBadQuery) {
			t.Errorf("%+v, %v", result, err)
		}
	}
	q.Cursor = genuine
	if page := found(t, newStore(restarted, "orders", orderFields(), nil), q); len(page.Hits) != 1 {
		t.Errorf("in another process, the second page has %d hits", len(page.Hits))
	}
}
