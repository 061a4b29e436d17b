package postgres

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/projectors/storetest"
	"github.com/lanternist/lanternist/views"
)

// A generation of format 1 answers and follows without a rebuild.
func TestFirstFormat(t *testing.T) {
	dump, err := os.ReadFile("testdata/format1.sql")
	if err != nil {
		t.Fatal(err)
	}
	db := devstack.Postgres(t)
	db.Exec(string(dump))
	view := storetest.Shop(t, "postgres: {indexes: [id]}", "cache: {lookups: [status]}")
	l := liveTable{t, testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(view)}
	infos, err := l.Generations(t.Context())
	if err != nil || len(infos) != 1 || !infos[0].Live || infos[0].Hash != view.Hash() {
		t.Fatalf("generations: %+v, %v", infos, err)
	}
	long := "on hold: " + strings.Repeat("x", 400)
	l.want(map[string]string{
		"": "1 2 3", "q=red": "1 2", `q="red lamp"`: "2", "q=nl": "1", "filter=id>1.5": "2 3", "filter=total>2": "1 3", "sort=-total": "3 1 2", "facets=paid": "true=2 false=1",
		"filter=items.sku:S1 items.qty:2": "2", "filter=items.sku>Z items.qty:2": "1", "filter=status:*": "1 2 3", "filter=status:new\x00": "",
		"filter=status:on*": "3", `filter=status:"` + long + `"`: "3", "filter=-status>o": "1",
		"filter=(items{sku:S1 qty:2} | id:3)": "2 3", "filter=items{-sku:S1 qty:2}": "1", "q=red&filter=items.sku>Z&facets=items.qty": "2=1",
	})
	const released = "eyJwZyI6WyIyMDI2LTAxLTAxIDEyOjAwOjAwKzAwIiwiMSJdLCJxIjoic3N4eGYxR1l5djN6TXh1KyIsInQiOjMsImUiOnRydWV9"
	result, err := l.Searcher().Search(t.Context(), query.Query{Sort: []query.Sort{{Field: "placed_at"}}, Cursor: released})
	if err != nil || len(result.Hits) != 2 || result.Hits[0].ID != "2" {
		t.Errorf("the page after a cursor of the release: %+v, %v", result, err)
	}

	g, err := l.Open(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	if cp, ok, err := g.Checkpoint(t.Context()); err != nil || !ok || cp.Offset != 5 {
		t.Errorf("checkpoint: %+v, %t, %v", cp, ok, err)
	}
	tooLong := incompressible(5000) // for the index of facets
	failed, err := g.Write(t.Context(), 6, []views.Document{
		{ID: "1"},
		{ID: "5", Lookups: []string{"paid"}, Body: []byte(`{"id":5,"status":"paid","note":"red lamp","items":[{"sku":"S1","qty":2}]}`)},
		{ID: "6", Lookups: []string{tooLong}, Body: []byte(`{"id":6,"status":"` + tooLong + `"}`)},
	})
	if err != nil || len(failed) > 0 {
		t.Fatalf("write: %v, %v", failed, err)
	}
	l.want(map[string]string{"": "2 3 5 6", `q="red lamp"&sort=id`: "2 5", "filter=items.sku:S1 items.qty:2": "2 5", "filter=id:6 status:" + tooLong: "6"})
	page, err := l.Documents().Lookup(t.Context(), "status", "paid", "", 5)
	if err != nil || len(page.Documents) != 2 {
		t.Errorf("lookup: %v, %v", page, err)
	}
	if hit, _, err := l.Searcher().Get(t.Context(), "6"); err != nil || !slices.Contains(hit.Ignored, "status") {
		t.Errorf("not indexed: %v, %v", hit.Ignored, err)
	}
	if got := ask(t, l.client.pool, "SELECT status FROM lanternist_views.orders WHERE id = 5"); got != "paid" {
		t.Errorf("the SQL view has %q", got)
	}
}

// Format 1 has up to 500 columns, which can be more than a row holds.
func TestWideRowOfFirstFormatKeepsWords(t *testing.T) {
	s := testClient(t, nil).Store(named("t"))
	s.layout = layout{Format: firstFormat, Searched: true}
	var values []string
	for i := range 400 {
		name := fmt.Sprint("f", i)
		s.layout.Columns = append(s.layout.Columns, column{Name: name, Path: name, Type: sqlText, Text: true, Words: true})
		values = append(values, fmt.Sprintf(`%q:"w%021d"`, name, i))
	}
	createdWith(t, s, 1, "1", "{"+strings.Join(values, ",")+"}")
	promote(t, s, 1)
	liveTable{t, s}.want(map[string]string{
		fmt.Sprintf("q=w%021d", 399): "1", "filter=_ignored:f0.keyword": "1", "filter=f7:w0*": "1",
	})
}

func TestFieldsThatFirstFormatLacks(t *testing.T) {
	current := layoutOf(tableView(t, "id integer, attrs hstore, extra jsonb", "fields: {id: , attrs: , extra: }\nsearch: {}"))
	r := &record{layout: layout{Format: firstFormat, Searched: true, Columns: []column{{Name: "id", Path: "id", Type: sqlInteger}}}}
	r.Hash = current.definition
	for field, want := range map[string]string{"attrs.color": "lanternist rebuild", "extra": `give it a type with "as"`} {
		if _, err := r.check(query.Query{Facets: []string{field}}, &current); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", field, err)
		}
		onlyID := &query.Restriction{Visible: func(path string) bool { return path == "id" }}
		_, err := r.check(query.Query{Facets: []string{field}, Restriction: onlyID}, &current)
		if err == nil || !strings.Contains(err.Error(), "the view has no field") {
			t.Errorf("%s, hidden: %v", field, err)
		}
	}
}
