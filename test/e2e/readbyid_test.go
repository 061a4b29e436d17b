package e2e

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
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

func TestFailedDocumentIsWithdrawnUntilItIsRight(t *testing.T) {
	t.Parallel()
	s := installShares(t)
	s.Exec("INSERT INTO shares VALUES ('a'), ('b'), ('c')")
	d := s.start()
	d.ready()
	failed := func(want, stored string) {
		t.Helper()
		check(t, s.api().Wait(t.Context(), "share", s.position()))
		for _, query := range []string{"", "?wait_for=sink&after=" + s.position(), "?wait_for=mirror&after=" + s.position()} {
			got := ""
			for _, id := range []string{"a", "b", "c", "d", "e"} {
				a, err := s.ask(http.MethodGet, "/v1/views/share/"+id+query, nil)
				if check(t, err); a.status == http.StatusServiceUnavailable && strings.Contains(string(a.body), "document_failed") {
					got += id
				}
			}
			if got != want {
				t.Fatalf("%s: %q have failed, want %q", query, got, want)
			}
		}
		s.awaitQuery("SELECT string_agg(_id, '' ORDER BY _id) = '" + stored + "' FROM lanternist_views.share")
	}
	s.Exec("UPDATE shares SET parts = 0 WHERE id <> 'c'; INSERT INTO shares VALUES ('d', 0)")
	failed("abd", "c")
	s.want(t, 0, "3 dead letters discarded", "deadletters", "discard", "--view", "share")
	s.Exec("UPDATE shares SET parts = 4 WHERE id = 'c'")
	failed("abd", "c")
	d.stop()
	s.start().ready()
	failed("abd", "c")
	if strings.Contains(s.metrics(), "lanternist_dead_letters{") {
		t.Error("discarded letters raise the alert")
	}
	s.want(t, 0, "3 documents are withdrawn", "status")
	s.want(t, 3, "3 more cannot be composed", "verify", "share")
	check(t, s.shows("/v1/views/share/search", `"dead_letters":3`))
	if got, err := s.api().Sync(t.Context(), "share", s.position(), []string{"c", "a"}); !errors.Is(err, lanternist.ErrUnavailable) {
		t.Errorf("sync: %+v, %v", got, err)
	}

	s.Exec("UPDATE shares SET parts = 2 WHERE id = 'a'; DELETE FROM shares WHERE id = 'b'")
	failed("d", "ac")
	s.want(t, 0, "1 document is withdrawn", "status")
	s.put("share", "view: share\nfrom: shares\nwhere: row.parts > 0\nfields: [id]\npostgres:\n")
	s.want(t, 0, "share", "apply", "--wait")
	failed("", "ac")
}

func TestConsumerGetsNoRemovalOfAWithdrawnDocument(t *testing.T) {
	testplan.Subject(t, "events/documents")
	t.Parallel()
	in, c := installQueue(t, `{view: job, queue: {}}`, "")
	in.put("job", "view: job\nfrom: jobs\nfields: {each: {cel: 100 / row.owner}}\npostgres:\n")
	in.database.Exec("INSERT INTO jobs VALUES (1, 1, 'a'), (2, 1, 'b'), (3, 1, 'c')")
	in.start().ready()
	q := c.Queue("work")
	wantDocuments(t, q, `job.stored 1 {"each":100}`, `job.stored 2 {"each":100}`, `job.stored 3 {"each":100}`)
	in.database.Exec("UPDATE jobs SET owner = 0 WHERE id < 3")
	in.wantDocument("job/1", http.StatusServiceUnavailable, "document_failed")
	in.want(t, 0, "2 dead letters", "rebuild", "job")
	in.awaitQuery(`SELECT obj_description('lanternist_views._job_lanternist_ledger'::regclass) LIKE '%compared%'
		AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'lanternist_views._job_2'::regclass)`)
	in.database.Exec("UPDATE jobs SET owner = 2 WHERE id = 3")
	wantDocuments(t, q, `job.stored 3 {"each":50}`)
	in.database.Exec("UPDATE jobs SET owner = 1 WHERE id = 1", "DELETE FROM jobs WHERE id = 2")
	wantDocuments(t, q, `job.removed 2`, `job.stored 1 {"each":100}`)
}
