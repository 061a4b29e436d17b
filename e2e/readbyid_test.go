package e2e

import (
	"net/http"
	"strings"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// installShares installs a view with a text key. Its documents fail if parts is 0.
func installShares(t *testing.T) *sagas {
	t.Helper()
	s := installSagas(t, devstack.Postgres(t))
	s.Exec("CREATE TABLE shares (id text PRIMARY KEY, parts int NOT NULL DEFAULT 1)")
	s.replace("[lanternist.events]", "[lanternist.events, public.shares]")
	s.put("share", "view: share\nfrom: shares\nfields: {id: , each: {cel: 100 / row.parts}}\npostgres:\n")
	return s
}

func TestOutdatedDocumentIsMarkedUntilItIsRight(t *testing.T) {
	testplan.Subject(t, "views")
	t.Parallel()
	s := installShares(t)
	s.Exec("INSERT INTO shares VALUES ('a'), ('b'), ('c')")
	d := s.start()
	d.ready()
	marked := func(want string) {
		t.Helper()
		check(t, s.api().Wait(t.Context(), "share", s.position()))
		got := ""
		for _, id := range []string{"a", "b", "c", "d"} {
			a, err := s.ask(http.MethodGet, "/v1/views/share/"+id, nil)
			if check(t, err); a.header.Get("Lanternist-Outdated") == "true" {
				got += id
			}
		}
		if got != want {
			t.Fatalf("%q are marked, want %q", got, want)
		}
	}
	s.Exec("UPDATE shares SET parts = 0 WHERE id <> 'c'; INSERT INTO shares VALUES ('d', 0)")
	marked("abd")
	s.want(t, 0, "3 dead letters discarded", "deadletters", "discard", "--view", "share")
	d.stop()
	s.start().ready()
	marked("abd")
	if strings.Contains(s.metrics(), "lanternist_dead_letters{") {
		t.Error("discarded letters raise the alert")
	}
	check(t, s.shows("/v1/views/share/search", `"outdated":true`))
	if got, err := s.api().Get(t.Context(), "share", "a", lanternist.After(s.position())); err != nil || !got.Outdated {
		t.Errorf("with a token: %+v, %v", got, err)
	}
	if got, err := s.api().Sync(t.Context(), "share", s.position(), []string{"a"}); err != nil || !got.Documents[0].Outdated {
		t.Errorf("sync: %+v, %v", got, err)
	}

	s.Exec("UPDATE shares SET parts = 2 WHERE id = 'a'; DELETE FROM shares WHERE id = 'b'")
	marked("d")
	s.put("share", "view: share\nfrom: shares\nwhere: row.parts > 0\nfields: [id]\npostgres:\n")
	s.want(t, 0, "share", "apply", "--wait")
	marked("")
}
