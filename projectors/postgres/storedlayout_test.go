package postgres

import (
	"os"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
)

// The fixtures are dumps of live generations that releases have written. Their documents and lookups survive a copy.
func TestEarlierFormatsAreCopied(t *testing.T) {
	for file, c := range map[string]struct {
		sections []string
		found    map[string]string
	}{
		"format1": {[]string{"postgres: {indexes: [id]}", "cache: {lookups: [status]}"}, map[string]string{
			"": "1 2 3", `q="red lamp"`: "2", "sort=-total": "2 3 1", "filter=status:on*": "3", "filter=items.sku:S1 items.qty:2": "2",
		}},
		"format2": {nil, map[string]string{"q=lamp": "2", "sort=-total": "2 1"}},
		"format3": {[]string{"access: prepared"}, map[string]string{"q=lamp": "2", "sort=-total": "2 1"}},
	} {
		t.Run(file, func(t *testing.T) {
			dump, err := os.ReadFile("testdata/" + file + ".sql")
			if err != nil {
				t.Fatal(err)
			}
			db := devstack.Postgres(t)
			db.Exec(string(dump), "CREATE VIEW public.report AS SELECT * FROM lanternist_views.orders")
			view := sinktest.Shop(t, c.sections...)
			l := liveTable{t, testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(view)}
			const shown = "SELECT _id, document::text, id::text FROM public.report ORDER BY _id"
			before := ask(t, l.client.pool, shown)
			sinktest.UpgradeFilled(t, view, l.Store)
			l.want(c.found)
			if after := ask(t, l.client.pool, shown); after != before {
				t.Errorf("a view on the SQL view has %s, and had %s", after, before)
			}
			if view.Cache() == nil {
				return
			}
			if page, err := l.Documents().Lookup(t.Context(), "status", "paid", "", 5); err != nil || len(page.Documents) != 1 {
				t.Errorf("lookup: %v, %v", page, err)
			}
		})
	}
}

// Neither the number of the format, nor indexes, nor the types that the SQL view once had make a generation outdated.
func TestHasLayout(t *testing.T) {
	c := testClient(t, nil)
	const columns = "id integer, qty integer, name text"
	s := c.Store(tableView(t, columns, "fields: {qty: , name: }\npostgres: {indexes: [qty]}"))
	s.layout.Format, s.layout.column("qty").Type = rankedFormat, sqlInteger
	if _, err := s.Create(t.Context(), sink.Info{Number: 1}); err != nil {
		t.Fatal(err)
	}
	for definition, want := range map[string]bool{
		"fields: {qty: , name: }\npostgres: {}":                           true,
		"fields: {qty: , name: {as: keyword}}\npostgres: {}":              false,
		"fields: {qty: , name: }\npostgres: {}\nalphabetical: {name: en}": false,
		"fields: {qty: , name: }\npostgres: {}\ntext: {}":                 false,
		"fields: {qty: , name: }\npostgres: {}\ncache: {lookups: [qty]}":  false,
	} {
		if has, err := c.Store(tableView(t, columns, definition)).HasLayout(t.Context(), 1); has != want || err != nil {
			t.Errorf("%s: %t, %v", definition, has, err)
		}
	}
}

func (v *changingView) wantLayout(want bool) {
	v.t.Helper()
	if has, err := v.store.HasLayout(v.t.Context(), v.number); has != want || err != nil {
		v.t.Errorf("generation %d has the present layout: %t, %v", v.number, has, err)
	}
}
