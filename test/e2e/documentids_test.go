package e2e

import (
	"encoding/json"
	"net/url"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestEveryIDHasARoute(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	s := installShares(t)
	s.start().ready()
	ids := []string{"search", "generations", "verify", "rebuild", "rollback", "retire", "asof", "sync", "", " ", "-", ".", "..", "/", "a/../b"}
	s.Exec("INSERT INTO shares SELECT unnest($1::text[])", ids)
	token := s.position()
	for _, id := range ids {
		var document struct{ ID *string }
		got, err := s.api().Get(t.Context(), "share", id, lanternist.After(token), lanternist.Within(reachWithin/4))
		if err != nil || json.Unmarshal(got.Body, &document) != nil || document.ID == nil || *document.ID != id {
			t.Errorf("%q: %+v, %v", id, got, err)
		}
		for _, route := range []string{"history?documents=true&", "sources?", "diff?from=" + token + "&"} {
			if err := s.shows("/v1/views/share/-/"+route+"document_id="+url.QueryEscape(id), `{"id":"`+id+`","each":100}`); err != nil {
				t.Errorf("%q: %v", id, err)
			}
		}
	}
	s.want(t, 0, "shares", "history", "share", "..")
	check(t, s.shows("/v1/views/share/a?document_id=b", "write - in place of the id"))
}
