package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/comparedtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestComparesAsSQL(t *testing.T) {
	engine := func(s *Store) sinktest.Engine { return sinktest.Engine{Store: s, Searcher: s.Searcher()} }
	comparedtest.Run(t, comparedtest.Sink{
		Engine: live.Postgres,
		Open:   func(t *testing.T, view *views.View) sinktest.Engine { return engine(testClient(t, nil).Store(view)) },
		Redefined: func(e sinktest.Engine, view *views.View) sinktest.Engine {
			return engine(e.Store.(*Store).Redefined(view))
		},
	})
}

// Keys work in a nested list, and if the table has no room for them. The SQL view has none.
func TestPackedKeys(t *testing.T) {
	table := &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "users", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		sinktest.Column("id", "integer", row.Int), sinktest.Column("mail", "public.citext", row.String),
	}}
	var more strings.Builder
	for i := range tableColumnsMax - 6 {
		fmt.Fprintf(&more, "n%d: {column: id}, ", i)
	}
	view := sinktest.Compile(t, "view: users\nfrom: users\nsearch: {mappings: {friends: {type: nested}}}\nfields: {"+more.String()+
		"id: , friends: {many: users, on: {id: id}, fields: {id: , mail: }}, mail: , last: {column: mail}}", table)
	s := testClient(t, nil).Store(view)
	if last := s.layout.Columns[len(s.layout.Columns)-1]; !last.isKey() || !last.Packed || len(Omissions(view)) > 0 {
		t.Fatalf("the last column is %+v, and the omissions are %v", last, Omissions(view))
	}
	g, err := s.Create(t.Context(), sink.Info{Number: 1, Hash: view.Hash()})
	if err != nil {
		t.Fatal(err)
	}
	failures, err := g.Write(t.Context(), 5, []views.Document{
		{ID: "1", Body: []byte(`{"friends":[{"id":1,"mail":"Ann"},{"id":2,"mail":"Bob"}],"last":"Zoe"}`)},
		{ID: "2", Body: []byte(`{"friends":[{"id":2,"mail":"ANN"}],"last":"eve"}`)},
	})
	if err != nil || len(failures) > 0 {
		t.Fatal(err, failures)
	}
	if err := s.Promote(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	liveTable{t, s}.want(map[string]string{"sort=last": "2 1", "filter=last:EVE": "2", "filter=friends.mail:ann friends.id:2": "2"})
	liveTable{t, s}.want(map[string]string{
		"filter=(last:EVE | friends{mail:bob id:1})": "2", "filter=friends.id:2&sort=friends.mail": "2 1", "filter=friends.mail:bob&facets=friends.id": "2=1",
	})
	if _, err := s.Searcher().Search(t.Context(), query.Query{Sort: []query.Sort{{Field: "..last"}}}); err == nil {
		t.Error("a reader can name the keys")
	}
	if slices.ContainsFunc(s.shownFields(&record{layout: s.layout}).list, func(f *shownField) bool { return strings.HasPrefix(f.path, "..") }) {
		t.Error("the SQL view has keys")
	}
}
