package e2e

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestAdviceForPausedViews(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startFollowing(t, "follow", followedTables, followedView, "public.*")
	f.database.Exec("ALTER TABLE brands REPLICA IDENTITY NOTHING")
	f.reports("REPLICA IDENTITY DEFAULT")
	if _, out, _ := f.run("status"); strings.Contains(out, "correct the view's file") {
		t.Errorf("status asks for an edit that cannot help:\n%s", out)
	}
	f.database.Exec("DROP TABLE brands")
	f.reports("table public.brands no longer exists: create it again")
	f.d.stop()
}
