package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// The console offers its button by these fields.
func TestSchemasSayWhatAnAckDoes(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	c, n := installPosts(t, "schema_change: evolve")
	for _, step := range [][2]string{{"ALTER title TYPE int USING length(title)", "suffices"}, {"RENAME title TO size", "helps"}} {
		c.database.Exec("ALTER TABLE posts "+step[0], "UPDATE posts SET hits = hits + 1")
		devstack.Eventually(t, readyWithin, func() error { return n.shows("/v1/schemas", `"causes_pause":true,"ack":"`+step[1]+`"`) })
	}
}
