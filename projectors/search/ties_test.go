package search

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestIDsOrderEqualDocuments(t *testing.T) {
	c, prepared := client(t), notesView(t, "search: {}\naccess: prepared")
	writer, reader := c.Store(notesView(t, "search: {}")), c.Store(prepared)
	const body = `{"tenant":"acme"}`
	put(t, live(t, writer, 1), 1, doc("1", body))
	put(t, live(t, writer.Redefined(prepared), 2), 1, doc("10", body), doc("9", body), doc("8", body), doc("2", body))
	wantPage := func(from, want string) string {
		t.Helper()
		page := found(t, reader, query.Query{After: 1, Sort: []query.Sort{{Field: "tenant", Descending: true}}, Size: 2, Cursor: from})
		if got := fmt.Sprint(ids(page.Hits)); got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
		return page.Cursor
	}
	next := wantPage("", "[9 8]")
	wantPage(next, "[2 10]")
	wantPage(withoutTies(t, next), "[2]") // it continues in the order of the index

	// The reader does not know of the rollback yet.
	if err := writer.Promote(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	wantPage("", "[1]")
}

// withoutTies returns the cursor of a sort by one field as earlier versions have made it.
func withoutTies(t *testing.T, text string) string {
	c, err := readCursor(text)
	var after []json.RawMessage
	if err == nil {
		err = json.Unmarshal(c.After, &after)
	}
	if c.TiesByID = false; err == nil {
		c.After, err = json.Marshal(slices.Delete(after, 1, 2))
	}
	if err == nil {
		text, err = c.encode()
	}
	if err != nil {
		t.Fatal(err)
	}
	return text
}
