package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestAnswersDuringBuild delays the build of a view by a Redis that does not answer. Meanwhile the daemon must answer
// status, acknowledge a changed table and accept a second apply. Then the build must end.
func TestAnswersDuringBuild(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	space := redisstack.Keys(t)
	redis, toCache := faultproxy.ForURL(t, space.URL())
	in := install(t, options{
		cache: space.URL(), toCache: toCache, tables: []string{"public.books", "public.notes"},
		views: map[string][]byte{
			"books": []byte("view: books\nfrom: books\nfields: {id: , title: }\ncache:\n"),
			"notes": []byte("view: notes\nfrom: notes\nfields: {id: , body: }\nsearch:\n"),
		},
	})
	in.setInSource("schema_check: 300ms", "schema_change_except: [public.notes]")
	in.database.Exec("CREATE TABLE books (id int PRIMARY KEY, title text, pages int); INSERT INTO books SELECT i, 'book ' || i, i FROM generate_series(1, 1000) i",
		"CREATE TABLE notes (id int PRIMARY KEY, body text); INSERT INTO notes VALUES (1, 'first')")
	d := in.start()
	d.ready()

	redis.Hold(faultproxy.Both)
	in.put("books", "view: books\nfrom: books\nfields: {id: , title: , pages: }\ncache:\n")
	in.want(t, 0, "books", "apply")
	devstack.Eventually(t, reachWithin, func() error {
		if !strings.Contains(d.Log(), "msg=retrying projector=books.cache") {
			return fmt.Errorf("the build has not come to Redis")
		}
		return nil
	})
	in.database.Exec("ALTER TABLE notes ADD COLUMN author text")
	devstack.Eventually(t, reachWithin, func() error {
		for _, p := range in.status().Projectors {
			if p.Projector == "notes.search" && p.State == "paused" {
				return nil
			}
		}
		return fmt.Errorf("notes.search is not paused")
	})
	in.want(t, 0, "notes.search", "status")
	in.want(t, 0, "notes.search", "schemas", "ack", "public.notes")
	if code, stdout, stderr := in.run("apply"); code != 0 || !strings.Contains(stdout, "replaces the unfinished apply") {
		t.Errorf("a second apply exits with %d: %s%s", code, stdout, stderr)
	}
	applied := func(state string) error {
		a, err := in.ask(http.MethodGet, "/v1/apply", nil)
		if err == nil && !strings.Contains(string(a.body), `"state":"`+state+`"`) {
			err = fmt.Errorf("want state %s: %s", state, a.body)
		}
		return err
	}
	if err := applied("running"); err != nil {
		t.Errorf("the build has ended meanwhile: %v", err)
	}

	check(t, redis.Heal())
	devstack.Eventually(t, reachWithin, func() error { return applied("done") })
	in.want(t, 0, "all are right", "verify", "books")
}
