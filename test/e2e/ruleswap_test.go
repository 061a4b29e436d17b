package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestRuleAtASwapOfNames(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	const swap = "ALTER TABLE orders RENAME total TO x; ALTER TABLE orders RENAME tax TO total; ALTER TABLE orders RENAME x TO tax;"
	r := startRuleRelease(t, true)
	n := r.nodes[0]
	r.database.Exec("ALTER TABLE orders ADD tax int; INSERT INTO orders VALUES (1, 60, 1)")
	r.has("1")

	r.putRule("orders", "60 / after.tax")
	n.want(t, 0, "rule.order.placed", "apply", "--prepare", "--wait")
	r.database.Exec("INSERT INTO orders VALUES (2, 30, 1);" + swap + "INSERT INTO orders VALUES (3, 20, 1)")
	r.consumersAre("waiting", `has swapped names with "tax"`)
	n.want(t, 0, "~ rule.order.placed", "apply", "--wait")
	r.has("1", "2", "3")

	// An apply of the unchanged rule binds its name to the other column, and replaces the consumers.
	r.database.Exec(swap + "INSERT INTO orders VALUES (4, 1, 15)")
	r.consumersAre("waiting", `has swapped names with "total"`)
	n.want(t, 0, "", "apply", "--wait")
	r.has("1", "2", "3", "4")
	n.want(t, 0, "Nothing to do", "check")
}
