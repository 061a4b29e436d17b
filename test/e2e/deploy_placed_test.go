package e2e

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// A follower keeps a view for some seconds after a rollback. An apply in that time must undo it, too.
func TestApplyUndoesRollbackOnFollower(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := startCrewCluster(t, newSailor(), "chore")
	a, b := c.nodes[0], c.nodes[1]
	a.put("chore", strings.Replace(choreView, "title: }", "title: , label: {column: title}}", 1))
	a.want(t, 0, "Done", "apply", "--wait")
	c.runsOn("chore", b)
	b.want(t, 0, "live now", "rebuild", "chore", "--rollback")
	a.want(t, 0, "this undoes the rollback of chore", "apply", "--wait")
	check(t, b.viewAnswers(b.credential, http.StatusOK, `"label":`, chorePaths...))
}
