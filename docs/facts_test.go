package docs

import (
	"os"
	"strings"
	"testing"
)

// TestFactsAreStated keeps facts in the pages when they are shortened. A user who lacks one loses data or time.
func TestFactsAreStated(t *testing.T) {
	for page, facts := range map[string][]string{
		"views/engines.md":              {"8.1 to 9"},
		"reference/configuration.md":    {"password=REDIS-PASSWORD"},
		"views/changing-views.md":       {"`SIGHUP` does the same as `apply`"},
		"views/generations.md":          {"`lanternist rebuild VIEW` or `lanternist apply` builds"},
		"views/column-types.md":         {"with `as: flattened`, over 20 levels", "over 10,000 elements in `nested`"},
		"operation/running.md":          {"`sync_interval: always` on every server", "`journal.replicas: 3`"},
		"operation/managed-postgres.md": {"rds_replication", "rds.logical_replication", "cloudsql.logical_decoding"},
	} {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, fact := range facts {
			if !strings.Contains(string(text), fact) {
				t.Errorf("%s lacks %q", page, fact)
			}
		}
	}
}
