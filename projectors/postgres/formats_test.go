package postgres

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/searchboxtest"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/storetest"
	"github.com/lanternist/lanternist/views"
)

// Generations of the formats without a dictionary answer and follow without a rebuild.
func TestFormatsWithoutDictionary(t *testing.T) {
	for format, section := range map[int]string{recordFormat: "", fieldWordsFormat: "access: prepared"} {
		dump, err := os.ReadFile(fmt.Sprintf("testdata/format%d.sql", format))
		if err != nil {
			t.Fatal(err)
		}
		db := devstack.Postgres(t)
		db.Exec(string(dump))
		l := liveTable{t, testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(storetest.Shop(t, section))}
		g, err := l.Open(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		failed, err := g.Write(t.Context(), 9, []views.Document{{ID: "3", Body: []byte(`{"id":3,"total":1,"note":"a lamp","customer":{"name":"Red"}}`)}})
		err = errors.Join(err, l.Prepare(t.Context(), 1), l.Maintain(t.Context(), func(projectors.Info) error { return nil }))
		if err != nil || len(failed) > 0 {
			t.Fatal(err, failed)
		}
		l.want(map[string]string{"q=red": "2 1 3", "q=lamp": "2 3", "sort=-total": "2 1 3"})
		q := query.Query{Text: "red", Stats: []string{"total"}, Restriction: &query.Restriction{Visible: func(path string) bool { return path != "customer.name" }}}
		switch result, err := l.Searcher().Search(t.Context(), q); {
		case format == recordFormat && !errors.Is(err, query.ErrNotPrepared):
			t.Errorf("format %d answers a restricted search with %v", format, err)
		case format == fieldWordsFormat && (err != nil || result.Stats[0].Sum != 9.5 || result.Hits[0].ID != "2"):
			t.Errorf("format %d answers a restricted search with %+v, %v", format, result, err)
		}
	}
}

func TestFirstFormatOfTerms(t *testing.T) {
	dump, err := os.ReadFile("testdata/format4.sql")
	if err != nil {
		t.Fatal(err)
	}
	db := devstack.Postgres(t)
	db.Exec(string(dump))
	searchboxtest.RunFirstFormat(t, func(t *testing.T, view *views.View) storetest.Engine {
		s := testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(view)
		return storetest.Engine{Store: s, Searcher: s.Searcher()}
	})
	// Earlier versions refuse a format above 5.
	var formats string
	err = db.Conn(t.Context()).QueryRow(t.Context(), `SELECT string_agg(layout->>'format', ' ' ORDER BY number) FROM lanternist_views._generations`).Scan(&formats)
	if err != nil || formats != "4 7" {
		t.Errorf("the generations have the formats %q, %v", formats, err)
	}
}
