package e2e

import (
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// Until a report has ended, end users get the old release, and no 503. The report gets all its rows.
func TestReportDelaysTheWholeSwitch(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	for blocker, begin := range map[string]string{
		"has a lock on":  "BEGIN; SELECT FROM lanternist_views.chore",
		"older snapshot": "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1",
	} {
		t.Run(blocker, func(t *testing.T) {
			t.Parallel()
			c, ctx := newSailor(), t.Context()
			in, d := startCrews(t, c)
			in.choresAfter(hireSailor+";"+addShips+";"+fillShips, c, http.StatusOK, `"total":1,`)
			stop := readOwnChore(c, in)
			report := in.database.Conn(ctx)
			_, err := report.Exec(ctx, begin)
			check(t, err)
			in.putShips()
			in.want(t, 0, "Prepared, in", "apply", "--prepare", "--wait")

			var code int
			var stdout, stderr string
			var applying sync.WaitGroup
			defer applying.Wait()
			defer report.Close(ctx)
			applying.Go(func() { code, stdout, stderr = in.run("apply", "--wait") })
			process := fmt.Sprintf("process %d ", report.PgConn().PID())
			in.awaitOutput("status", blocker, process)
			devstack.Eventually(t, reachWithin, func() error { return in.shows("/v1/apply", process) })
			in.choresAfter("UPDATE chores SET title = 'old files'", c, http.StatusOK, `"crew":9007199254740993,"kind":"any","title":"old files"`)
			in.wantLive(map[string]int{"chore.postgres": 1, "chore.cache": 1, "sailor.cache": 1})
			var crew int64
			check(t, report.QueryRow(ctx, "SELECT crew FROM lanternist_views.chore WHERE id = 1").Scan(&crew))

			_, err = report.Exec(ctx, "COMMIT")
			check(t, err)
			if applying.Wait(); code != 0 {
				t.Fatalf("apply exits with %d:\n%s%s", code, stdout, stderr)
			}
			check(t, in.viewAnswers(c.key, http.StatusOK, `"ship":9007199254740992`, chorePaths...))
			in.awaitQuery("SELECT ship = 9007199254740992 FROM lanternist_views.chore WHERE id = 1")
			stop()
			d.stop()
		})
	}
}
