package search_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/comparedtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// comparedIn opens stores for the suite of comparisons as in SQL.
func comparedIn(open func(*testing.T, *views.View) *search.Store) comparedtest.Sink {
	return comparedtest.Sink{Engine: live.Elasticsearch, Open: engineOf(open), Redefined: func(e sinktest.Engine, view *views.View) sinktest.Engine {
		s := e.Store.(*search.Store).Redefined(view)
		return sinktest.Engine{Store: s, Searcher: s}
	}}
}

func TestComparesAsSQL(t *testing.T) { comparedtest.Run(t, comparedIn(open)) }

func TestKeysOfNestedListBesideTerms(t *testing.T) {
	view := sinktest.Compile(t, `
view: users
from: users
fields: {mail: , friends: {many: users, on: {id: id}, fields: {id: , mail: }}}
search: {mappings: {friends: {type: nested}}}
text: {fields: [mail]}`, &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "users", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		sinktest.Column("id", "integer", row.Int), sinktest.Column("mail", "public.citext", row.String),
	}})
	s := open(t, view)
	g, err := s.Create(t.Context(), sink.Info{Number: 1, Hash: view.Hash()})
	if err != nil {
		t.Fatal(err)
	}
	const body = `{"mail":"Zoe","friends":[{"id":1,"mail":"Ann"}]}`
	failures, err := g.Write(t.Context(), 5, []views.Document{{ID: "1", Body: []byte(body)}, {ID: "2", Body: []byte(`{}`)}})
	if err = errors.Join(err, s.Promote(t.Context(), 1)); err != nil || len(failures) > 0 {
		t.Fatal(err, failures)
	}
	for text, want := range map[string]string{
		"friends.mail:ANN": body, "-friends.mail:ANN": "{}", "friends.mail:ANN friends.id:1": "cannot compare",
		"(friends.mail:ANN | friends.id:2)": body, "(mail:ZOE | friends.id:2)": body, "(mail:a | -friends{mail:ANN id:1})": "cannot compare",
	} {
		filters, err := query.ParseFilters(text)
		if err != nil {
			t.Fatal(err)
		}
		result, err := s.Search(t.Context(), query.Query{Filters: filters})
		if errors.Is(err, query.ErrBadQuery) && strings.Contains(err.Error(), want) {
			continue
		}
		if err != nil || len(result.Hits) != 1 || string(result.Hits[0].Source) != want {
			t.Errorf("%s: %+v, %v; want %s", text, result, err, want)
		}
	}
	mail := []string{"friends.mail"}
	counted := query.Query{Filters: []query.Filter{{Field: mail[0], Values: []string{"ANN"}}}, Facets: mail}
	sorted := query.Query{Filters: []query.Filter{{Field: "friends.id", Op: query.Exists}}, Sort: []query.Sort{{Field: mail[0]}}}
	for want, q := range map[string]query.Query{"cannot compare": counted, "cannot sort": sorted} {
		if _, err := s.Search(t.Context(), q); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	box := searchbox.Box{Engine: s.Search}
	if answer, err := box.Search(t.Context(), searchbox.Request{Query: counted, IgnoreOwnFilter: mail}); err != nil || len(answer.Facets[0].Buckets) != 1 {
		t.Errorf("a facet without its own filter: %+v, %v", answer, err)
	}
}
