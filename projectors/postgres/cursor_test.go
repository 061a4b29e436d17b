package postgres

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestCursorExpiresWithTheTypeOfItsSortField(t *testing.T) {
	v := newChangingView(t)
	build := func(fields, column string) {
		v.define(fields, column)
		v.number++
		g := createdWith(t, v.store, v.number, "1", `{"n":9}`)
		if _, err := g.Write(t.Context(), 2, []views.Document{{ID: "2", Body: []byte(`{"n":10}`)}}); err != nil {
			t.Fatal(err)
		}
		promote(t, v.store, v.number)
	}
	page := func(cursor string) (*query.Result, error) {
		return v.store.Searcher().Search(t.Context(), query.Query{Sort: []query.Sort{{Field: "n"}}, Size: 1, Cursor: cursor})
	}
	var cursor string
	for _, step := range []struct {
		fields, column string
		expires        bool
	}{
		{"{n: }", "n integer", false},
		{"{n: , id: }", "n bigint", false},
		{"{n: {as: byte}}", "n bigint", true},
		{"{n: {as: keyword}}", "n bigint", true},
		{"{n: }", "n text", false},
		{"{n: }", "n integer", true},
	} {
		build(step.fields, step.column)
		if _, err := page(cursor); step.expires && !errors.Is(err, query.ErrCursorExpired) || !step.expires && err != nil {
			t.Errorf("%+v: %v", step, err)
		}
		first, err := page("")
		if err != nil || first.Cursor == "" {
			t.Fatalf("first page: %+v, %v", first, err)
		}
		cursor = first.Cursor
	}
}
