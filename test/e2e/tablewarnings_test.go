package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// awaitLog blocks until the daemon has logged a text.
func awaitLog(t *testing.T, d *daemon, text string) {
	t.Helper()
	devstack.Eventually(t, readyWithin, func() error {
		if !strings.Contains(d.Log(), text) {
			return fmt.Errorf("the log has no %q", text)
		}
		return nil
	})
}

func TestRenamesThatHideEventsAreNamed(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	in, _ := installQueue(t, "{}", "")
	in.database.Exec("ALTER TABLE jobs ADD urgent bool")
	in.write("lanternist.yaml", in.onlyConsumers("jobs", "{work: {types: [jobs.*], when: data.after.urgent, queue: {}}}", ""))
	d := in.start()
	d.ready()
	if log := d.Log(); strings.Contains(log, "column not known") {
		t.Errorf("a warning before the migration:\n%s", log)
	}

	in.database.Exec("ALTER TABLE jobs RENAME urgent TO hurried")
	awaitLog(t, d, "when reads the column")
	in.want(t, 0, "when reads the column", "check")
	in.want(t, 0, "when reads the column", "apply", "--dry-run")

	in.database.Exec("ALTER TABLE jobs RENAME TO chores")
	awaitLog(t, d, "jobs.* matches no event type")
	in.edit("public.jobs", "public.chores")
	in.want(t, 0, "public.jobs is now public.chores", "apply", "--dry-run")
}
