package e2e

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// swapCrews gives each crew the id of the other one. The column keeps its definition.
func swapCrews(table string) string {
	return "ALTER TABLE " + table + " ALTER crew TYPE bigint USING crew # 1;"
}

// Neither table's new ids take effect before the apply, in either order, and also if no file changes.
func TestIDsAreRewrittenDuringPreparation(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	views := map[string]string{"berths": "sailor", "chores": "chore"}
	for _, tables := range [][]string{{"berths", "chores"}, {"chores", "berths"}} {
		t.Run(tables[0], func(t *testing.T) {
			t.Parallel()
			c := newSailor()
			in, d := startCrews(t, c)
			in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
			stop := readOwnChore(c, in)
			if tables[0] == "berths" {
				in.put("chore", strings.Replace(choreView, "title: }", "title: , label: {column: title}}", 1))
			}
			in.want(t, 0, "", "apply", "--prepare", "--wait")
			in.database.Exec(swapCrews(tables[0]))
			in.awaitState(views[tables[0]], "paused", "has rewritten a column")
			devstack.Eventually(t, reachWithin, func() error {
				if !strings.Contains(d.Log(), `msg="table compared"`) {
					return errors.New("the table is not compared yet")
				}
				return nil
			})
			check(t, in.viewAnswers(c.key, http.StatusOK, `{"id":1,"crew":9007199254740993`, chorePaths...))
			if tables[0] == "chores" { // the mirror has a chore of the other crew that Redis lacks
				token := in.commitWithToken("INSERT INTO chores (id, crew, kind) VALUES (50, 9007199254740993, 'any')")
				in.awaitAnswer("/v1/views/sailor/"+sailorID+"?after="+token, http.StatusOK, "")
				check(t, in.viewAnswers(c.key, http.StatusNotFound, "", "chore/50"))
			}
			in.database.Exec(swapCrews(tables[1]))
			in.want(t, 0, "", "apply", "--wait")
			check(t, in.viewAnswers(c.key, http.StatusOK, `{"id":1,"crew":9007199254740992`, chorePaths...))
			stop()
			d.stop()
		})
	}
}

// A rewrite that changes no value does not pause a view until the apply.
func TestWiderTypeDuringPreparation(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.want(t, 0, "", "apply", "--prepare", "--wait")
	in.database.Exec("ALTER TABLE chores ALTER crew TYPE bigint USING crew + 0")
	token := in.commitWithToken("SELECT 1")
	in.awaitViewAnswers(c.key, http.StatusOK, `{"id":1,`, "chore/1?after="+token)
	in.choresAfter("UPDATE chores SET title = 'later'", c, http.StatusOK, `"title":"later"`)
	d.stop()
}

// Without a preparation, the small table of the claims is compared long before that of the documents.
func TestIDsAreRewrittenInOneTransaction(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := newSailor()
	in, _ := startCrews(t, c)
	in.choresAfter(hireSailor+"; INSERT INTO chores (id, crew, kind) SELECT n, 77, 'other' FROM generate_series(100, 20000) n", c, http.StatusOK, `"total":1,`)
	in.database.Exec(swapCrews("berths") + swapCrews("chores"))
	devstack.Eventually(t, reachWithin, func() error {
		for _, path := range append([]string{"chore/2"}, chorePaths...) {
			if in.viewAnswers(c.key, http.StatusOK, `{"id":2,`, path) == nil {
				t.Fatalf("%s has the chore of another crew", path)
			}
		}
		return in.viewAnswers(c.key, http.StatusOK, `"crew":9007199254740992`, chorePaths...)
	})
}
