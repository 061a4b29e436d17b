package sinktest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// DifferencesVariable names the folder into which RunDifferences writes what it has found, a file for each engine.
const DifferencesVariable = "LANTERNIST_ENGINES_DIR"

// RunDifferences asks an engine the questions whose answers differ. They are written down for docs/views/engines.md, and are
// no failures.
func RunDifferences(t *testing.T, engine string, open func(t *testing.T, view *views.View) Engine) {
	e := open(t, Shop(t))
	g := fill(t, e.Store, "h", shopDocuments())

	found := func(text string) string {
		ids, _ := e.search(t, "", query.Query{Text: text})
		return ids
	}
	yes := func(is bool) string {
		if is {
			return "yes"
		}
		return "no"
	}
	list := [][2]string{ // question and answer
		{"`q=shoe` finds the text `shoes` (without `language`)", yes(strings.Contains(found("shoe"), "10"))},
		{"`q=1042` finds the text `AB-1042`", yes(found("1042") != "")},
		{"`q=nl` finds the keyword `NL`", yes(found("nl") != "")},
		{"`q=NL` finds the keyword `NL`", yes(found("NL") != "")},
		{"`q=angstrom` finds the text `Ångström`", yes(found("angstrom") != "")},
		{"Later pages of a cursor show a document that was written after the first page", yes(e.cursorMoves(t, g))},
	}
	for _, d := range list {
		t.Logf("%s: %s", d[0], d[1])
	}
	dir := os.Getenv(DifferencesVariable)
	if dir == "" {
		return
	}
	text, err := json.MarshalIndent(list, "", "  ")
	must(t, err)
	must(t, os.MkdirAll(dir, 0o755))
	must(t, os.WriteFile(filepath.Join(dir, engine+".json"), text, 0o600))
}

// cursorMoves reports whether the second page of a cursor has a document that came after the first.
func (e Engine) cursorMoves(t *testing.T, g sink.Generation) bool {
	t.Helper()
	q := query.Query{Size: 5, Sort: []query.Sort{{Field: "id"}}}
	first, err := e.Searcher.Search(t.Context(), q)
	must(t, err)
	put(t, g, event.Offset(50), views.Document{ID: "99", Body: []byte(`{"id":99,"status":"new","total":1,"items":[]}`)})
	q.Cursor = first.Cursor
	second, err := e.Searcher.Search(t.Context(), q)
	must(t, err)
	for second.Cursor != "" {
		if slices.ContainsFunc(second.Hits, func(h query.Hit) bool { return h.ID == "99" }) {
			return true
		}
		q.Cursor = second.Cursor
		second, err = e.Searcher.Search(t.Context(), q)
		must(t, err)
	}
	return slices.ContainsFunc(second.Hits, func(h query.Hit) bool { return h.ID == "99" })
}
